package io.actd.multijvm.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.api.PutRequest;
import io.actd.testkit.check.Operation;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistoryRecorderTest {
    private static final PutRequest PUT = PutRequest.getDefaultInstance();

    private final HistoryRecorder recorder = new HistoryRecorder();

    private CallOutcome failed(Status status) {
        return recorder.onFailure(0, "m1", PUT, System.nanoTime(), status);
    }

    @Test
    void noSpaceError_isRecordedAsRejected() {
        Status noSpace = Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: mvcc: database space exceeded");
        assertEquals(CallOutcome.REJECTED, failed(noSpace));
        assertEquals(
                List.of(new Operation.Failure("etcdserver: mvcc: database space exceeded")),
                recorder.operations().stream().map(Operation::outcome).toList());
        assertEquals(0, recorder.writesSinceMark());
    }

    @Test
    void deadlineExceeded_isRecordedAsUnknown() {
        assertEquals(CallOutcome.UNKNOWN, failed(Status.DEADLINE_EXCEEDED));
        assertEquals(1, recorder.operations().size());
    }
}
