package io.actd.statemachine.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClusterTableTest {
    /**
     * A member that requests its replacement and sees neither itself nor its successor would conclude that it was
     * removed.
     */
    @Test
    void memberIsReplaced_readersAlwaysSeeOneOfTheTwo() {
        var table = new ClusterTable(new BufferedBackend(new MemoryBackend(), new Failpoints()), ServerVersion.CURRENT);
        table.put(Member.newBuilder().setID(1).build());
        var writer = CompletableFuture.runAsync(() -> {
            for (long id = 2; id < 500; id++) {
                table.replace(id - 1, Member.newBuilder().setID(id).build(), new MemberRegistration(id, true));
            }
        });
        while (!writer.isDone()) assertEquals(1, table.all().size());
        writer.join();
    }
}
