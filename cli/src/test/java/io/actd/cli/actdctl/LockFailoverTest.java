package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code actdctl lock} renews its lease at any member, so it must also wait at any member. */
@Tag("slow")
class LockFailoverTest {
    @Test
    void waitersMemberIsCutOff_lockIsAcquiredAtAnother(@TempDir Path directory) throws Exception {
        try (var cluster = new TestCluster(directory)) {
            cluster.start(3, Map.of());
            cluster.retry("put l/holder ''");
            var waiter = new FutureTask<>(() -> cluster.actdctl("lock --ttl=600 l -- true"));
            Thread.ofPlatform().daemon().start(waiter);
            TestCluster.await(() -> cluster.actdctl("get l/0 l/g"), result -> !result.out()
                    .isBlank());

            long first = cluster.host(1).member().memberId();
            cluster.dropped = message -> message.from() == first || message.to() == first;
            cluster.retry("--endpoints=" + cluster.host(2).clientUrl + " del l/holder");

            var result = waiter.get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertEquals(0, result.exitCode(), result::toString);
        }
    }
}
