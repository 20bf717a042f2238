package io.actd.actors;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalRecovery;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Spec OP-52, track record M6: the result has one voter and no learner, whatever changes were in flight. */
class ForceNewClusterTest {
    private static final long TERM = 4;
    private static final long NOW_MILLIS = 1_000_000;

    private final Environment environment =
            new Environment(Clock.system(), new SystemDisk(), new Random(1), new Failpoints());
    private final StateMachine state = StateMachine.open(
            new BufferedBackend(new MemoryBackend(), environment.failpoints()),
            environment,
            StateMachine.Options.DEFAULTS,
            revision -> ResponseHeader.getDefaultInstance());
    private final List<Entry> log = new ArrayList<>();

    private void change(byte[] change) {
        log.add(new Entry(TERM, log.size() + 1, Entry.Type.CONF_CHANGE, Payload.of(change)));
    }

    private void add(long id, boolean learner) {
        change(ConfChanges.add(
                0,
                Member.newBuilder()
                        .setID(id)
                        .addPeerURLs("http://127.0.0.1:" + id)
                        .setIsLearner(learner)
                        .build(),
                0));
    }

    private ForceNewCluster forced(long self, long committed) {
        return ForceNewCluster.of(
                self,
                new WalRecovery(
                        new WalMetadata(self, 9), new HardState(TERM, 2, committed), SnapshotMetadata.NONE, log),
                state,
                NOW_MILLIS);
    }

    /** The membership once the remaining log is applied. */
    private Membership after(ForceNewCluster forced) {
        long kept = forced.hardState().commitIndex() - forced.changes().size();
        log.stream().limit(kept).skip(state.view().appliedIndex()).forEach(state::apply);
        forced.changes().forEach(state::apply);
        return state.view().membership();
    }

    private static Membership only(long self) {
        return Membership.of(Set.of(self), Set.of());
    }

    @Test
    void otherVotersAndLearners_areRemoved() {
        add(1, false);
        add(2, false);
        add(3, false);
        add(4, true);
        log.forEach(state::apply);
        var forced = forced(1, 4);
        assertEquals(new HardState(NOW_MILLIS, 0, 8), forced.hardState());
        assertEquals(only(1), after(forced));
    }

    @Test
    void uncommittedConfChanges_areDiscarded() {
        add(1, false);
        add(2, false);
        log.forEach(state::apply);
        add(3, false);
        add(5, false);
        var forced = forced(1, 2);
        assertEquals(2, forced.discarded());
        assertEquals(3, forced.changes().getFirst().index());
        assertEquals(only(1), after(forced));
    }

    @Test
    void committedButNotApplied_counts() {
        add(1, false);
        log.forEach(state::apply);
        add(2, false);
        add(3, true);
        assertEquals(only(1), after(forced(1, 3)));
    }

    @Test
    void learner_becomesTheVoter() {
        add(2, false);
        add(1, true);
        log.forEach(state::apply);
        assertEquals(only(1), after(forced(1, 2)));
    }

    @Test
    void singleMember_discardsAnUncommittedAddition() {
        add(1, false);
        log.forEach(state::apply);
        add(2, false);
        var forced = forced(1, 1);
        assertEquals(2, forced.changes().getFirst().index());
        assertEquals(only(1), after(forced));
    }

    @Test
    void writesAfterTheSavedCommitIndex_areKeptUpToItsOwnUncommittedRemoval() {
        add(1, false);
        add(2, false);
        var put =
                InternalRaftRequest.newBuilder().setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")));
        log.add(new Entry(TERM, 3, Entry.Type.NORMAL, CommandPayload.of(put.build())));
        change(ConfChanges.remove(0, 1));
        assertEquals(only(1), after(forced(1, 2)));
        assertEquals(1, state.view().store().keyCount());
    }

    @Test
    void clockIsBehindTheTerm_termStillRises() {
        add(1, false);
        var recovered = new WalRecovery(new WalMetadata(1, 9), new HardState(TERM, 1, 1), SnapshotMetadata.NONE, log);
        assertEquals(
                TERM + 1, ForceNewCluster.of(1, recovered, state, 0).hardState().currentTerm());
    }
}
