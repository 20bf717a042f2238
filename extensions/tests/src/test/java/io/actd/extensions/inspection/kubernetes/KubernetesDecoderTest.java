package io.actd.extensions.inspection.kubernetes;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.actd.testkit.StoredObjects.deployment;
import static io.actd.testkit.StoredObjects.message;
import static io.actd.testkit.StoredObjects.secret;
import static io.actd.testkit.StoredObjects.stored;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Collections2;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.actd.protocol.extension.DecodeOptions;
import io.actd.protocol.extension.DecodedValue;
import io.actd.testkit.Programs;
import io.actd.testkit.StoredObjects;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** {@code StoredObjectsIT} compares the decoder with a real kube-apiserver. */
class KubernetesDecoderTest {
    private static final String JSON_START = "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{},\"data\":";
    private static final String CBOR_START = "\331\331\367\244JapiVersionBv1DkindFSecretHmetadata\240Ddata";
    private static final List<ByteString> SECRETS = List.of(
            secret("hunter"),
            bytes(JSON_START + "{\"password\":\"aHVudGVy\"}}"),
            bytes(CBOR_START + "\241Hpassword\326Fhunter"));

    private final DecodeOptions.Builder options = DecodeOptions.newBuilder();

    private static ByteString bytes(String text) {
        return ByteString.copyFrom(text, StandardCharsets.ISO_8859_1);
    }

    private DecodedValue decode(ByteString value) {
        return new KubernetesDecoder(options.build()).decode(value, 0).orElseThrow();
    }

    private String yaml(ByteString value) {
        var decoded = decode(value);
        assertEquals("", decoded.getProblem());
        return decoded.getYaml().toStringUtf8();
    }

    @Test
    void deployment_hasTheShapeOfItsJson() {
        var decoded = new KubernetesDecoder(options.build())
                .decode(deployment(0, "web:1"), 42)
                .orElseThrow();
        assertEquals("apps/v1 Deployment shop/web", decoded.getSummary());
        assertEquals("""
                apiVersion: apps/v1
                kind: Deployment
                metadata:
                  creationTimestamp: "2023-11-14T22:13:20Z"
                  name: web
                  namespace: shop
                  resourceVersion: "42"
                spec:
                  replicas: 0
                  selector: null
                  template:
                    spec:
                      containers:
                      - image: web:1
                        livenessProbe:
                          tcpSocket:
                            port: 80
                        name: web
                """, decoded.getYaml().toStringUtf8());
        options.setShowManagedFields(true);
        assertTrue(yaml(deployment(0, "web:1")).contains("- fieldsV1:\n      f:spec: {}\n"));
    }

    /** The Go module k8s.io/api has each kind with all of its fields, in protobuf and in YAML. */
    @Test
    @Tag("slow")
    void fixturesOfKubernetes_equalTheirYaml() throws Exception {
        var download = new ProcessBuilder(
                        Programs.require("go").toString(), "mod", "download", "-json", "k8s.io/api@v0.37.2")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        var module = JsonParser.parseReader(download.inputReader()).getAsJsonObject();
        assertEquals(0, download.waitFor(), module::toString);
        options.setShowManagedFields(true).setShowSecrets(true);
        try (var files = Files.list(Path.of(module.get("Dir").getAsString(), "testdata", "HEAD"))) {
            var fixtures = files.filter(file -> file.toString().endsWith(".pb"))
                    .filter(file -> !file.toString()
                            .matches(".*\\.(\\w+Options|API(Group|Versions)|Status|WatchEvent)\\.pb")) // never stored
                    .toList();
            assertFalse(fixtures.isEmpty());
            Assertions.assertAll(fixtures.stream()
                    .map(file -> () -> Assertions.assertIterableEquals(
                            Files.readAllLines(Path.of(file.toString().replaceAll("pb$", "yaml"))),
                            yaml(ByteString.copyFrom(Files.readAllBytes(file)))
                                    .lines()
                                    .toList(),
                            file.getFileName().toString())));
        }
    }

    @Test
    void unknownKindsAndFields_areNumbered() {
        var object = message(1, message(1, "a", 99, 7), 2, message(1, "x", 1, "z", 2, bytes("\377\0")));
        assertEquals("""
                "2":
                  "1":
                  - x
                  - z
                  "2": /wA=
                apiVersion: future/v9
                kind: Thing
                metadata:
                  "99": 7
                  name: a
                """, yaml(stored("future/v9", "Thing", object)));
    }

    /** kubectl has no fixed order for these. */
    @Test
    void keysWithDigitsAndLetters_haveOneOrder() {
        for (var keys : Collections2.permutations(List.of("1a", "2", "10"))) {
            var entries = keys.stream()
                    .map(key -> message(2, message(1, key, 2, "x")))
                    .toList();
            assertTrue(
                    yaml(stored("v1", "ConfigMap", ByteString.copyFrom(entries)))
                            .contains("1a: x\n  \"2\": x\n  \"10\": x\n"),
                    keys::toString);
        }
    }

    @Test
    void encryptedValue_namesProviderAndKey() {
        assertEquals(
                "The object is encrypted with provider aescbc v1 and key k?1.",
                decode(bytes("k8s:enc:aescbc:v1:k\0331:\377:")).getProblem());
        assertEquals("The object is encrypted.", decode(bytes("k8s:enc:")).getProblem());
    }

    @Test
    void otherValues_areLeftAlone() {
        for (var value : List.of("", "k8s", "{\"kind\":\"a\"}", "{\"a\":\"apiVersion kind metadata\"}")) {
            assertEquals(Optional.empty(), new KubernetesDecoder(options.build()).decode(bytes(value), 1));
        }
    }

    @Test
    void secretInAnyEncoding_isHiddenUntilAskedFor() {
        for (var value : SECRETS) {
            options.setShowSecrets(false);
            assertTrue(yaml(value).contains("password: <hidden>\n"));
            assertFalse(yaml(value).matches("(?s).*(hunter|aHVudGVy).*"));
            var truncated = decode(value.substring(0, value.size() - 1));
            assertEquals("The object is malformed.", truncated.getProblem());
            assertTrue(truncated.getSecret());
            options.setShowSecrets(true);
            assertTrue(yaml(value).contains("password: aHVudGVy\n"));
        }
    }

    @Test
    void fingerprints_differForChangedEntriesAndForOtherKeys() {
        options.setFingerprintKey(bytes("1"));
        var before = yaml(secret("a"));
        var changed = yaml(secret("b")).lines().filter(line -> !before.contains(line));
        assertEquals(
                List.of("password", "kubectl.kubernetes.io/last-applied-configuration"),
                changed.map(line -> line.replaceAll(":.*", "").strip()).toList());
        options.setFingerprintKey(bytes("2"));
        assertNotEquals(before, yaml(secret("a")));
    }

    @Test
    void controlCharactersAndInvalidUtf8_doNotReachTheText() {
        for (var text : List.of(
                copyFromUtf8("\033[2J"),
                copyFromUtf8("a\n\rb"),
                copyFromUtf8("a\n\233"),
                copyFromUtf8("a\205b"),
                bytes("\177"),
                bytes("\233\377"))) {
            var value = stored("v1", "ConfigMap", message(1, message(1, text), 2, message(1, text, 2, text)));
            assertFalse((yaml(value) + decode(value).getSummary()).matches("(?s).*[\\p{Cc}&&[^\n]].*"), yaml(value));
            assertEquals(
                    Map.of(text.toStringUtf8(), text.toStringUtf8()),
                    new Yaml().<Map<?, ?>>load(yaml(value)).get("data"));
        }
    }

    @Test
    void expandingValues_stopAtTheLimit() {
        options.setShowSecrets(true);
        var deep = message(1, 1);
        for (int i = 0; i < 200; i++) deep = message(2, deep);
        for (var value : List.of(
                StoredObjects.podWithEmptyContainers(700_000),
                stored("future/v9", "Thing", deep),
                bytes(JSON_START + "[".repeat(1_000_000)),
                bytes(JSON_START + "[".repeat(90) + '"' + "a\\n".repeat(400_000) + '"' + "]".repeat(90) + "}"),
                bytes(CBOR_START + "\237" + "\240".repeat(1_400_000)))) {
            var decoder = new KubernetesDecoder(options.build());
            assertTrue(decoder.decode(value, 0).orElseThrow().getProblem().contains("too large"));
            assertTrue(decoder.workBytes() < KubernetesDecoder.MAX_HEAP_BYTES + 100_000);
        }
    }

    @Test
    void largestConfigMapAndSecret_areDecoded() {
        options.setShowSecrets(true);
        for (var kind : List.of("ConfigMap", "Secret")) {
            assertTrue(yaml(stored("v1", kind, message(2, message(1, "a", 2, "abc\n".repeat(1 << 18)))))
                            .length()
                    > 1 << 20);
        }
    }
}
