package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code ConsumerIT} starts members with incomplete class paths, and follows the remedies. */
class ClassPathTest {
    @Test
    void remedies_nameTheVersionsOfThisBuild() throws IOException {
        var pom = Files.readString(Path.of("../pom.xml"));
        var versions = Map.of(
                "netty.version", ClassPath.NETTY_VERSION,
                "rocksdb.version", Library.ROCKSDB.version(),
                "grpc.java.version", Library.GRPC_TRANSPORT.version(),
                "pekko.management.version", Library.CLUSTER_HTTP.version());
        versions.forEach((property, version) -> assertTrue(
                pom.contains("<" + property + ">" + version + "<"), property + " in pom.xml is not " + version));
    }
}
