package io.actd.node.config;

import io.actd.protocol.ServerVersion;
import java.util.Locale;

/** Describes this build and its platform. */
public final class Version {
    private Version() {}

    /**
     * Returns the output of {@code --version}: etcd's four lines, which tools parse (spec operations.md §1), then
     * actd's version.
     */
    public static String text() {
        return """
                etcd Version: %s
                Git SHA: actd-%s
                Go Version: java%s
                Go OS/Arch: %s
                actd Version: %s
                """.formatted(
                ServerVersion.ETCD, ServerVersion.ACTD, Runtime.version().feature(), platform(), ServerVersion.ACTD);
    }

    /** Returns the platform in Go's notation, e.g. {@code linux/amd64}. */
    public static String platform() {
        var arch = System.getProperty("os.arch", "");
        var os = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        return (os.startsWith("mac") ? "darwin" : os) + "/" + (arch.equals("aarch64") ? "arm64" : arch);
    }
}
