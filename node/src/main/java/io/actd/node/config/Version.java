package io.actd.node.config;

import io.actd.protocol.ServerVersion;
import java.util.Locale;

/** The versions that the server reports. */
public final class Version {
    /**
     * The etcd version that actd is compatible with, as reported by Status, {@code /version} and the cluster version.
     */
    public static final String ETCD = ServerVersion.ETCD;

    /** The version of actd. */
    public static final String ACTD = ServerVersion.ACTD;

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
                """.formatted(ETCD, ACTD, Runtime.version().feature(), platform(), ACTD);
    }

    /** Returns the platform in Go's notation, e.g. {@code linux/amd64}. */
    public static String platform() {
        var arch = System.getProperty("os.arch", "");
        var os = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        return (os.startsWith("mac") ? "darwin" : os) + "/" + (arch.equals("aarch64") ? "arm64" : arch);
    }
}
