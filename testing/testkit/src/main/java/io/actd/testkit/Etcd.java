package io.actd.testkit;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;

/**
 * The etcd release that tests compare actd with. {@code testing/bench/get-etcd} builds it; binaries on the PATH are
 * never used.
 */
public final class Etcd {
    /** Relative to a module's directory, in which its tests run. */
    private static final Path DIRECTORY = Path.of("../../target/etcd-3.7.1");

    private Etcd() {}

    /** The absolute path of {@code etcd}, {@code etcdctl} or {@code etcdutl}. Skips the calling test if it is not built. */
    public static String binary(String name) {
        var binary = DIRECTORY.resolve(name).toAbsolutePath().normalize();
        Assumptions.assumeTrue(
                Files.isExecutable(binary), "etcd is not built: install Go and run testing/bench/get-etcd");
        return binary.toString();
    }
}
