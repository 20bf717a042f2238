package io.actd.requests.scheduler;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.actors.lease.SingleMemberLog;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.statemachine.operation.Operation.Priority;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class LogAdmissionTest {
    @Test
    void longCommandWhileOthersWrite_nextOneWaitsAsLongAsItTookToApply() {
        var clock = new VirtualClock();
        var requester = Requester.of(new Flow(Priority.BULK, Client.MEMBER, ""));
        var permits = new ArrayList<LogAdmission.Permit>();
        try (var member = new SingleMemberLog()) {
            var log = new LogAdmission(member, Runnable::run, clock);
            for (int i = 0; i < 2; i++) {
                var unused = log.admit(requester, 0, true).thenAccept(permits::add);
                member.run(InternalRaftRequest.newBuilder()
                        .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"))));
            }
            clock.advance(Duration.ofSeconds(5));
            permits.getFirst().release(true, Duration.ofMillis(100).toNanos());

            clock.advance(Duration.ofMillis(99));
            assertEquals(1, permits.size());
            clock.advance(Duration.ofMillis(1));
            assertEquals(2, permits.size());
        }
    }
}
