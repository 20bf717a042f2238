package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.HashResponse;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.testkit.Operations;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The state machine as a whole: ordering, restarts, and random commands compared with the reference store. */
class StateMachineTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private int hashKv() {
        return StateMachineFixture.ok(
                        HashKVResponse.class, machine.state().maintenance().hashKv(HashKVRequest.getDefaultInstance()))
                .getHash();
    }

    private int hash() {
        return StateMachineFixture.ok(
                        HashResponse.class, machine.state().maintenance().hash())
                .getHash();
    }

    // A member that stops closes its store before the last caller is gone (simulation of three members, seed 159).
    @Test
    void closed_readsAreRejected() {
        machine.apply(command().setPut(put("k", "v")));
        machine.reopen(); // empties the record cache
        machine.writer().close();
        assertThrows(BackendClosedException.class, () -> Operations.read(machine.state(), new Range(get("k").build())));
        assertThrows(
                BackendClosedException.class,
                () -> Operations.read(
                        machine.state(), new ReadOnlyTxn(txn(op(get("k"))).build())));
        assertEquals(EtcdError.STOPPED, errorOf(machine.state().maintenance().hash()));
    }

    @Test
    void emptyEntry_onlyAdvancesTheIndex() { // spec FM-15, FM-68
        var applied = machine.apply(Entry.Type.NORMAL, Payload.EMPTY);
        assertNull(applied.outcome());
        assertEquals(0, applied.requestId());
        assertEquals(1, machine.state().appliedIndex());
        machine.reopen();
        assertEquals(1, machine.state().appliedIndex());
        assertEquals(1, machine.state().appliedTerm());
    }

    @Test
    void entryOutOfOrder_violatesAnInvariant() {
        var entry = new Entry(1, 2, Entry.Type.NORMAL, Payload.EMPTY);
        assertThrows(Invariant.ViolationError.class, () -> machine.writer().apply(entry));
    }

    @Test
    void requestId_comesFromTheHeaderOrTheLegacyField() { // spec FM-38
        assertEquals(100, machine.apply(command().setPut(put("a", "1"))).requestId());
        var old =
                InternalRaftRequest.newBuilder().setID(5).setPut(put("a", "1")).build();
        assertEquals(
                5,
                machine.apply(Entry.Type.NORMAL, Payload.of(old.toByteArray())).requestId());
        var nobody = InternalRaftRequest.newBuilder().setPut(put("a", "1")).build();
        assertNull(machine.apply(Entry.Type.NORMAL, CommandPayload.of(nobody)).outcome());
        assertEquals(4, machine.state().store().revision());
    }

    @Test
    void nothingNewApplied_noFlushBegins() { // spec FM-68
        assertNull(machine.writer().beginFlush(() -> true));
        machine.put("a", "1");
        machine.flush();
        assertNull(machine.writer().beginFlush(() -> true));
        machine.crash();
        assertEquals(1, machine.state().appliedIndex());
    }

    @Test
    void backendHash_doesNotDependOnFlushes() { // spec MT-14, FM-77
        machine.put("a", "1");
        int buffered = hash();
        machine.flush();
        assertEquals(buffered, hash());
        machine.apply(Entry.Type.NORMAL, Payload.EMPTY);
        machine.flush();
        assertEquals(buffered, hash(), "consistent_index and term are left out");
        machine.grant(1, 10);
        assertEquals(false, buffered == hash());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void randomCommands_matchTheReferenceStore(long seed) { // spec store.md, leases.md
        var model = new ReferenceStore();
        var commands = new RandomCommands(seed);
        for (int step = 0; step < 1500; step++) {
            var command = commands.next(model.revision());
            var expected = model.apply(command.build());
            var applied = machine.apply(command);
            var at = "seed " + seed + " step " + step + " " + command;
            assertEquals(expected, applied.outcome(), at);
            if (model.events().isEmpty()) {
                assertNull(applied.events(), at);
            } else {
                assertNotNull(applied.events(), at);
                assertEquals(model.events(), applied.events().events(), at);
                assertEquals(model.revision(), applied.events().revision(), at);
            }
            var range = commands.range(model.revision());
            assertEquals(model.read(range), Operations.read(machine.state(), new Range(range)), at + " then " + range);
            if (commands.below(50) == 0) machine.flush();
            if (applied.compacted() && commands.below(2) == 0) machine.removeCompacted();
            if (commands.below(300) == 0) machine.reopen();
            if (commands.below(300) == 0) machine.crash();
        }
        var last = command().setPut(put("last", "above any compaction"));
        assertEquals(model.apply(last.build()), machine.apply(last).outcome());
        assertEquals(model.hashKv(), hashKv(), "seed " + seed);
        machine.reopen();
        assertEquals(model.hashKv(), hashKv(), "seed " + seed);
        sameLeases(model);
    }

    private void sameLeases(ReferenceStore model) {
        var leases = machine.state().leases();
        assertEquals(model.leases().size(), leases.all().size());
        model.leases().forEach((id, ttl) -> {
            assertEquals(new LeaseTable.LeaseInfo(id, ttl, 0, 0, 0), leases.find(id));
            assertEquals(
                    Set.copyOf(model.keysOf(id)), Set.copyOf(StateMachineFixture.keysOf(leases, id)), "lease " + id);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13, 14})
    void crash_losesNothingAndAppliesNothingTwice(long seed) { // track record D1, D3, D8, D21
        var commands = new RandomCommands(seed);
        machine.change(
                ConfChanges.bootstrap(Member.newBuilder().setID(7).setName("n").build()));
        for (int step = 0; step < 400; step++) {
            machine.apply(commands.next(machine.state().store().revision()));
            if (commands.below(12) == 0) machine.flush();
            if (commands.below(25) == 0) {
                int kv = hashKv();
                int all = hash();
                long revision = machine.state().store().revision();
                var leases = machine.state().leases().all();
                if (commands.below(2) == 0) {
                    machine.writer().beginFlush(() -> true); // a flush batch that never reaches the backend
                }
                var repeated = machine.crash();
                var at = "seed " + seed + " step " + step;
                var results = machine.results();
                assertEquals(results.subList(results.size() - repeated.size(), results.size()), repeated, at);
                assertEquals(revision, machine.state().store().revision(), at);
                assertEquals(kv, hashKv(), at);
                assertEquals(all, hash(), at);
                assertEquals(leases, machine.state().leases().all(), at);
                assertEquals(results.size(), machine.state().appliedIndex(), at);
            }
        }
    }
}
