package io.actd.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.TestEnvironment;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.raft.Entry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class DamagedValueTest {
    private static final Path STORE = Path.of("/store");

    private final SimulatedDisk disk = new SimulatedDisk();
    private final Environment environment = TestEnvironment.withCache(
            new Environment(Clock.system(), disk, new SplittableRandom(1), new Failpoints()), 0);
    private final Map<Path, MemoryBackend> databases = new HashMap<>();

    private StateMachine open() {
        databases.values().forEach(MemoryBackend::reopen);
        var backend = SplitBackend.open(
                STORE,
                path -> databases.computeIfAbsent(path, unused -> new MemoryBackend()),
                environment,
                BlobBackend.Sizes.DEFAULT);
        return StateMachine.open(
                new BufferedBackend(backend, environment.failpoints()),
                environment,
                StateMachineFixture.OPTIONS,
                StateMachineFixture.HEADERS);
    }

    private static void apply(StateMachine state, PutRequest.Builder... puts) {
        var txn = TxnRequest.newBuilder();
        for (var put : puts) txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        var command = InternalRaftRequest.newBuilder().setTxn(txn).build();
        state.apply(new Entry(1, state.view().appliedIndex() + 1, Entry.Type.NORMAL, CommandPayload.of(command)));
    }

    private static PutRequest.Builder put(String key) {
        return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    }

    @Test
    void entryNeedsADamagedValue_changesNothingAndSucceedsAfterTheRepair() throws IOException {
        var state = open();
        apply(state, put("b").setValue(ByteString.copyFrom(new byte[1000])));
        state.flush();
        var blobs = STORE.resolve(BlobBackend.BLOBS);
        var file = blobs.resolve(disk.list(blobs).getFirst());
        disk.flipBit(file, 100, 0);

        assertThrows(DamagedRecordException.class, () -> apply(state, put("a"), put("b").setIgnoreValue(true)));

        assertNull(state.view().store().index().historyOf(ByteString.copyFromUtf8("a")));

        disk.flipBit(file, 100, 0);
        apply(state, put("a"), put("b").setIgnoreValue(true));
        assertFalse(state.view().isCorrupt());
        assertEquals(3, state.view().store().revision());
        state.close();
    }
}
