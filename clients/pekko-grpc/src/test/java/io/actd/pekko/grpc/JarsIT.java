package io.actd.pekko.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** Compares the jar of this module with that of actd-protocol, from which users may also generate their own stubs. */
class JarsIT {
    private static final Class<?> CLIENTS = ActdGrpcSettings.class;
    private static final Class<?> PROTOCOL = EtcdError.class;

    @Test
    void eachService_hasAClientThatTheReferenceLists() throws Exception {
        var services = findInProtos("(?m)^service (\\w+)");
        assertTrue(services.containsAll(List.of("KV", "Extension")), services::toString);
        var page = Files.readString(Path.of("../../docs/reference/pekko-grpc.md"));
        var classes = entries(CLIENTS, ".class");
        for (var service : services) {
            assertTrue(classes.stream().anyMatch(name -> name.endsWith("/" + service + "Client.class")), service);
            assertTrue(page.contains("`" + service + "Client`"), service);
        }
    }

    @Test
    void protoFiles_importOnlyEachOther() throws Exception {
        var imports = findInProtos("(?m)^import \"(.+)\"");
        assertTrue(imports.contains("rpc.proto"), imports::toString);
        imports.removeAll(entries(PROTOCOL, ".proto"));
        assertEquals(Set.of(), imports);
    }

    @Test
    void jarOfTheClients_repeatsNoClassOfAnotherJar() throws Exception {
        var classes = entries(CLIENTS, ".class");
        classes.removeAll(entries(PROTOCOL, ".class"));
        classes.removeIf(name -> !name.startsWith("io/actd/"));
        assertEquals(entries(CLIENTS, ".class"), classes);
    }

    private static Set<String> findInProtos(String regex) throws IOException, URISyntaxException {
        var found = new TreeSet<String>();
        try (var jar = open(PROTOCOL)) {
            for (var name : entries(PROTOCOL, ".proto")) {
                var text = new String(jar.getInputStream(jar.getEntry(name)).readAllBytes(), StandardCharsets.UTF_8);
                Pattern.compile(regex).matcher(text).results().forEach(match -> found.add(match.group(1)));
            }
        }
        return found;
    }

    private static Set<String> entries(Class<?> member, String suffix) throws IOException, URISyntaxException {
        try (var jar = open(member)) {
            return new TreeSet<>(jar.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.endsWith(suffix))
                    .toList());
        }
    }

    private static ZipFile open(Class<?> member) throws IOException, URISyntaxException {
        var location = member.getProtectionDomain().getCodeSource().getLocation();
        return new ZipFile(Path.of(location.toURI()).toFile());
    }
}
