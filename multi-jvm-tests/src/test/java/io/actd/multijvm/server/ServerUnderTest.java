package io.actd.multijvm.server;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.actd.testkit.Etcd;
import java.util.List;

/** The server implementations that tests can run. The system property {@code target} chooses the one under test. */
public enum ServerUnderTest {
    ACTD,
    /** The {@link PreviousBuild}, from which tests upgrade members. */
    PREVIOUS_ACTD,
    /** Earlier releases of etcd, which a standby must be able to follow. */
    ETCD_3_5,
    ETCD_3_6,
    /** The etcd version whose API actd serves. */
    ETCD;

    /** The program under test: actd, or etcd with {@code -Dtarget=etcd}. */
    public static ServerUnderTest underTest() {
        return valueOf(System.getProperty("target", "actd").toUpperCase(java.util.Locale.ROOT));
    }

    /** The command that starts the program, without flags. */
    public List<String> command() {
        return switch (this) {
            case ACTD -> List.of(System.getProperty("actd.command", "../bin/actd"));
            case PREVIOUS_ACTD -> List.of(PreviousBuild.home() + "/bin/actd");
            case ETCD_3_5 -> List.of(earlierEtcd("3.5.16"));
            case ETCD_3_6 -> List.of(earlierEtcd("3.6.18"));
            case ETCD -> List.of(Etcd.binary("etcd"));
        };
    }

    /**
     * Builds this release of etcd, or waits for the build that {@code ./check} has started. Skips the test if it fails.
     */
    private static String earlierEtcd(String version) {
        var script = new ProcessBuilder("../testing/bench/get-etcd", version)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        assertDoesNotThrow(() -> script.start().waitFor());
        return Etcd.binary(version, "etcd");
    }

    /** The exit status after SIGTERM (spec OP-62). Java reports 143 for a process that the signal has killed. */
    public int terminatedStatus() {
        return this == ETCD ? 128 + 15 : 0;
    }
}
