package io.actd.node.config;

import io.actd.protocol.ServerVersion;
import java.util.Locale;

/** The versions that this program reports. */
public final class Version {
    /** The etcd version whose behaviour is offered: Status, {@code /version}, the cluster version. */
    public static final String ETCD = ServerVersion.ETCD;

    /** The version of actd. */
    public static final String ACTD = "0.1.0";

    private Version() {}

    /** The four lines that scripts know (spec operations.md §1), with the version of actd where etcd names its commit. */
    public static String text() {
        return """
                etcd Version: %s
                Git SHA: actd-%s
                Go Version: java%s
                Go OS/Arch: %s
                """.formatted(ETCD, ACTD, Runtime.version().feature(), platform());
    }

    /** As Go writes it, e.g. {@code linux/amd64}. */
    public static String platform() {
        var arch = System.getProperty("os.arch", "");
        var os = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        return (os.startsWith("mac") ? "darwin" : os) + "/" + (arch.equals("aarch64") ? "arm64" : arch);
    }
}
