package io.actd.extensions.timetravel.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.TestCluster;
import io.actd.cli.actdctl.Times;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cluster does not know whether revision 3 precedes a time, because it was written with a wrong clock. */
class InexactTimeTest {
    private static TestCluster cluster;
    private static String time;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new TestCluster(directory);
        cluster.start(1, Map.of());
        cluster.retry("put app/quiet 1");
        cluster.host(1).clockSkew = Duration.ofDays(1);
        cluster.succeed("put app/orders/a 1");
        cluster.host(1).clockSkew = Duration.ZERO;
        time = Times.betweenWrites();
        cluster.succeed("put app/orders/b 1");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "undo app/orders/ --yes --to",
                "undo absent/ app/orders/ --yes --to",
                "get app/orders/a --at",
                "diff app/ --from"
            })
    void keysHaveChangedAroundTheTime_offersTheRevisionsAndChangesNothing(String command) {
        var result = cluster.actdctl(command + " " + time);
        assertEquals(1, result.exitCode(), result::toString);
        assertTrue(result.err().contains("revision 3 PUT \"app/orders/a\""), result.err());
        assertTrue(result.err().contains("from 2, which has none of them, to 3,"), result.err());
        assertEquals("1\n1\n", cluster.succeed("get app/orders/ --prefix --print-value-only"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"app/quiet", "app/ --exclude app/orders/"})
    void otherKeysHaveChangedAroundTheTime_undoSucceeds(String keys) {
        cluster.succeed("put app/quiet 2");
        cluster.succeed("undo " + keys + " --yes --to " + time);
        assertEquals("app/quiet\n1\n", cluster.succeed("get app/quiet"));
        assertEquals("app/quiet\n1\n", cluster.succeed("get app/quiet --at " + time));
    }

    @Test
    void changes_includeThoseThatMayBeInThePeriod() {
        for (var bound : new String[] {"--from", "--to"}) {
            var result = cluster.actdctl("changes app/orders/ " + bound + " " + time);
            assertTrue(result.out().contains("app/orders/a"), result::toString);
            assertTrue(result.err().contains("may be outside the period"), result::toString);
        }
    }
}
