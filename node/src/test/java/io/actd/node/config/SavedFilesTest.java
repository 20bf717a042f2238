package io.actd.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.api.SavedText;
import io.actd.extensions.api.Url;
import io.actd.node.flag.ConfigFile;
import io.actd.node.flag.FlagTable;
import io.actd.protocol.Pem;
import io.actd.protocol.ServerUrl;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The files and values that a member reads, as editors on Windows and other tools write them. */
class SavedFilesTest {
    @TempDir
    Path dir;

    /** Saves a text with a byte order mark and the line ends of Windows. */
    private Path save(String text, Charset charset) throws IOException {
        return Files.writeString(dir.resolve("saved"), "\uFEFF" + text.replace("\n", "\r\n"), charset);
    }

    private String text(String file) throws IOException {
        return Files.readString(dir.resolve(file));
    }

    private static void assertNames(String cause, Executable read) {
        var message = assertThrows(Exception.class, read).getMessage();
        assertTrue(message.contains(cause), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void passwordAndConfiguration_areReadInEveryUnicodeEncoding(Charset charset) throws Exception {
        assertEquals("größe ", SavedText.readPassword(save("größe \n\n", charset)));
        var settings = ConfigFile.read(FlagTable.load(), save("name: größe\nmax-wals: 7\n", charset));
        assertEquals(List.of("größe", "7"), List.of(settings.text("name"), settings.text("max-wals")));
    }

    @Test
    void unknownEncoding_isNamedAsTheCause() throws Exception {
        var latin = Files.writeString(dir.resolve("latin"), "# Größe\n", ISO_8859_1);
        assertNames("save it as UTF-8", () -> ConfigFile.read(FlagTable.load(), latin));
        assertNames("save it as UTF-8", () -> SavedText.readPassword(latin));
        var withoutMark = Files.writeString(dir.resolve("wide"), "secret", UTF_16LE);
        assertNames("save it as UTF-8", () -> SavedText.readPassword(withoutMark));
    }

    @ParameterizedTest
    @CsvSource({"RSA,2048,true", "RSA,2048,false", "EC,256,true", "EC,256,false"})
    void privateKey_isReadByItsContentAmongOtherBlocks(String algorithm, int bits, boolean pkcs8) throws Exception {
        var pair = TestCa.keys(algorithm, bits);
        new TestCa(dir, "ca.crt").issue("m", "m", Duration.ofDays(1), pair, pkcs8);
        var foreign = "-----BEGIN DH PARAMETERS-----\nAAAA\n-----END DH PARAMETERS-----\n";
        for (var label : List.of("", "RSA ", "EC ", "ED25519 ")) {
            var key = text("m.key").replaceAll("(BEGIN|END) [A-Z ]*PRIVATE", "$1 " + label + "PRIVATE");
            var file = save(key + "\uFEFF" + text("m.crt") + foreign, UTF_8);
            assertEquals(
                    pair.getPublic(),
                    Pem.certifiedKey(file, file).chain().getFirst().getPublicKey());
            assertEquals(pair.getPublic(), Pem.publicKey(file));
        }
    }

    @Test
    void revocationsAndPublicKeys_areReadFromWindowsFiles() throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        ca.revoke("der", 2);
        ca.write("pem", new PemObject("X509 CRL", Files.readAllBytes(dir.resolve("der"))));
        assertEquals(Pem.revocations(dir.resolve("der")), Pem.revocations(save(text("pem"), UTF_8)));
        var key = TestCa.keys("RSA", 2048).getPublic();
        ca.write("public", key);
        assertEquals(key, Pem.publicKey(save(text("public").replace("PUBLIC", "RSA PUBLIC"), UTF_8)));
        assertNames("UTF-16", () -> Pem.certificates(save(text("ca.crt"), UTF_16LE)));
    }

    @Test
    void valuesThatEtcdAccepts_areAccepted() throws Exception {
        assertEquals("http://Host:1", Url.parse("HTTP://Host:1").text());
        assertEquals(Optional.empty(), JwtSettings.parse("simple,ttl=10m"));
        var token = "jwt,sign-method=HS256,priv-key=k,ttl=,issuer=me";
        assertEquals(
                Duration.ofMinutes(5), JwtSettings.parse(token).orElseThrow().ttl());
        assertEquals(List.of("issuer"), JwtSettings.ignoredOptions(token));
        NodeConfig.parse(Map.of("log-level", "warning"));
    }

    @ParameterizedTest
    @CsvSource({
        "shop_etcd_1:2379, https://shop_etcd_1:2379",
        ":2379, https://localhost:2379",
        "HTTP://etcd.3rd:1/, http://etcd.3rd:1",
        "[::1]:1, https://[::1]:1",
        "unix:a:1, unix://a:1",
        "unix:///run/a, unix:///run/a"
    })
    void endpoint_isCompleted(String typed, String url) {
        assertEquals(url, ServerUrl.parseEndpoint(typed, true).toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"host", "host:", "host:65536", "::1:2379", "[host]:1", "ftp://host:1", ""})
    void malformedEndpoint_isRefused(String typed) {
        assertThrows(IllegalArgumentException.class, () -> ServerUrl.parseEndpoint(typed, false));
    }
}
