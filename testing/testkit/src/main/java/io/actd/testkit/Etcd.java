package io.actd.testkit;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;

/**
 * The etcd release that tests compare actd with. {@code testing/bench/get-etcd} builds it; binaries on the PATH are
 * never used.
 */
public final class Etcd {
    /** The default version of {@code testing/bench/get-etcd}. */
    public static final String VERSION = "3.7.5";

    private Etcd() {}

    /**
     * The absolute path of {@code etcd}, {@code etcdctl} or {@code etcdutl}. Skips the calling test if it is not built.
     */
    public static String binary(String name) {
        return binary(VERSION, name);
    }

    /** Like {@link #binary(String)}, for another release. {@code ./check} lists those that it builds. */
    public static String binary(String version, String name) {
        // Tests run in their module's directory, which is one or two levels below the root.
        var root = Path.of(Files.exists(Path.of("../bin/actd")) ? ".." : "../..");
        var binary = root.resolve("target/etcd-" + version)
                .resolve(name)
                .toAbsolutePath()
                .normalize();
        Assumptions.assumeTrue(
                Files.isExecutable(binary), "etcd is not built: install Go and run testing/bench/get-etcd " + version);
        return binary.toString();
    }
}
