package io.actd.extensions.standby;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.raft.Entry;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import java.util.List;

/** Builds and applies the log entries of a standby. */
final class Updates {
    private Updates() {}

    static StandbyUpdate.Builder parse(String text) {
        return assertDoesNotThrow(() -> TextFormat.parse(text, StandbyUpdate.class)).toBuilder();
    }

    static StandbyUpdate.Builder records(long afterRevision, StandbyUpdate.Record... records) {
        return StandbyUpdate.newBuilder()
                .setRecords(StandbyUpdate.Records.newBuilder()
                        .setAfterRevision(afterRevision)
                        .addAllRecords(List.of(records)));
    }

    static StandbyUpdate.Record put(long revision, int sub, String key, long lease) {
        return record(
                RevisionKeys.put(revision, sub),
                KeyValue.newBuilder()
                        .setModRevision(revision)
                        .setCreateRevision(2)
                        .setVersion(revision - 1)
                        .setLease(lease),
                key);
    }

    static StandbyUpdate.Record delete(long revision, int sub, String key) {
        return record(RevisionKeys.tombstone(revision, sub), KeyValue.newBuilder(), key);
    }

    private static StandbyUpdate.Record record(byte[] recordKey, KeyValue.Builder kv, String key) {
        return StandbyUpdate.Record.newBuilder()
                .setKey(ByteString.copyFrom(recordKey))
                .setValue(kv.setKey(ByteString.copyFromUtf8(key)).build().toByteString())
                .build();
    }

    /** Returns the error, or null if the update was applied. */
    static EtcdError apply(StateMachine machine, StandbyUpdate.Builder update) {
        return apply(machine, InternalRaftRequest.newBuilder().setStandbyUpdate(update));
    }

    static EtcdError apply(StateMachine machine, InternalRaftRequest.Builder command) {
        var payload = CommandPayload.of(
                command.setHeader(CommandPayload.internalHeader(1)).build());
        var result = machine.apply(new Entry(1, machine.view().appliedIndex() + 1, Entry.Type.NORMAL, payload));
        return result.outcome() instanceof Outcome.Failure failure ? failure.error() : null;
    }
}
