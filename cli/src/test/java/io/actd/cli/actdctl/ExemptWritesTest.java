package io.actd.cli.actdctl;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.Feature;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The limit of {@code --nospace-exempt-prefixes} holds for a whole cluster. */
@Tag("slow")
class ExemptWritesTest {
    private static final String VALUE = "v".repeat(100_000);

    private static int fill(TestCluster cluster, int host) {
        var put = "--endpoints=" + cluster.host(host).clientUrl + " --command-timeout=60s put p1/k " + VALUE;
        for (int accepted = 0; accepted < 100; accepted++) {
            var result = cluster.actdctl(put);
            if (result.exitCode() == 0) continue;
            assertTrue(result.err().contains("database space exceeded"), result.err());
            return accepted;
        }
        return Integer.MAX_VALUE;
    }

    /** An eighth of the smaller reserve is 16 MiB, so each of the 63 prefixes has room for two values. */
    @Test
    void fullCluster_acceptsWhatItsSmallestMemberHasRoomFor(@TempDir Path directory) {
        try (var cluster = new TestCluster(directory)) {
            var prefixes = IntStream.range(0, 63).mapToObj(i -> "p" + i + "/").collect(joining(","));
            cluster.host(2).flags.put("disk-reserve-bytes", Integer.toString(128 << 20));
            cluster.start(2, Map.of("nospace-exempt-prefixes", prefixes, "quota-backend-bytes", "50000"));
            var first = cluster.host(1).member();
            long second = cluster.host(2).member().memberId();
            TestCluster.await(
                    () -> cluster.actdctl("put other " + VALUE),
                    result -> result.err().contains("database space exceeded")
                            && first.state().members().allows(Feature.EXEMPT_USAGE)
                            && first.connections().healthOf(second).measured().hasExemptLimitBytes());

            assertEquals(2, fill(cluster, 1));
            assertEquals(0, fill(cluster, 2));
            cluster.host(2).stop();
            cluster.host(2).start().member();
            cluster.retry("--endpoints=" + cluster.host(2).clientUrl + " put p2/k v");
            assertEquals(0, fill(cluster, 2));
        }
    }
}
