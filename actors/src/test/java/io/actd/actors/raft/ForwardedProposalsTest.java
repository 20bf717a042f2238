package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.RepeatedProposal;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Entry;
import io.actd.raft.Message.ForwardedProposal;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** When a follower resends the proposals that it has forwarded. */
class ForwardedProposalsTest {
    private static final long MILLI = 1_000_000;
    private static final RaftStatus FOLLOWING = new RaftStatus(RoleName.FOLLOWER, 1, 5, 0, 0, 0);

    private final PendingResponses pending = new PendingResponses(100, MemoryBudgets.ofHeap(1 << 30));
    private final List<RepeatedProposal> repeated = new ArrayList<>();
    private final ForwardedProposals forwarded = new ForwardedProposals(2, pending, repeated::add);

    private boolean connectionBroke = true;
    private Set<Long> abandoned = Set.of();

    private ForwardedProposal send(long atMillis, long... requestIds) {
        List<Payload> commands = Arrays.stream(requestIds)
                .<Payload>mapToObj(id -> {
                    var command = CommandPayload.of(InternalRaftRequest.newBuilder()
                            .setHeader(RequestHeader.newBuilder().setID(id))
                            .build());
                    ResponseCallback.ask(
                            callback -> pending.add(id, callback, 0, 1, command),
                            Message.class,
                            () -> abandoned.contains(id));
                    pending.trySubmit(id, 5);
                    return command;
                })
                .toList();
        var proposal = new ForwardedProposal(2, 1, 5, Entry.Type.NORMAL, commands);
        forwarded.onSent(proposal, atMillis * MILLI);
        return proposal;
    }

    private void done(long requestId) {
        pending.complete(requestId, Outcome.failure(EtcdError.STOPPED));
    }

    private List<ForwardedProposal> resentAt(long millis) {
        repeated.clear();
        forwarded.tick(FOLLOWING, millis * MILLI, (peer, since) -> connectionBroke);
        return repeated.stream().map(RepeatedProposal::proposal).toList();
    }

    @Test
    void laterBatchCompletes_earlierBatchIsResent() {
        var lost = send(5000, 10, 11);
        var later = send(5001, 12);
        assertEquals(List.of(), resentAt(5100));
        done(12);
        assertEquals(List.of(lost), resentAt(5200));
        assertEquals(List.of(), resentAt(5300));
        assertEquals(List.of(), forwarded.reclaim(lost)); // the leader may have it by now
        assertEquals(List.of(), forwarded.reclaim(later));
    }

    @Test
    void noCompletionForOneSecond_batchesAreResentUnchanged() {
        var one = send(5000, 10, 11);
        var two = send(5500, 12);
        assertEquals(List.of(), resentAt(5900));
        assertEquals(List.of(one), resentAt(6000));
        assertEquals(List.of(two), resentAt(6500));
        assertEquals(List.of(one), resentAt(7000));
    }

    @Test
    void callersHaveGone_onlyTheOtherCommandsAreResentUnderTheSameBatchId() {
        var batch = send(5000, 10, 11, 12);
        send(5001, 13);
        abandoned = Set.of(10L, 12L, 13L);

        var resent = resentAt(9000);

        assertEquals(1, resent.size());
        assertEquals(batch.payloads().subList(1, 2), resent.getFirst().payloads());
        assertEquals(10, repeated.getFirst().batchId());
        assertEquals(4, pending.size(), "the first attempts may still be applied");
        assertEquals(1, resentAt(10_000).size());
    }

    @Test
    void unsentBatch_isReclaimed() {
        var unsent = send(5000, 10, 11);
        assertEquals(unsent.payloads(), forwarded.reclaim(unsent));
    }

    @Test
    void connectionIsOnlySlow_nothingIsResent() {
        connectionBroke = false;
        send(5000, 10);
        assertEquals(List.of(), resentAt(9000));
    }

    @Test
    void longBatch_isSplitInOrder() {
        var payloads = Stream.of(500_000, 500_001, 500_002, 1_500_000, 3)
                .map(size -> Payload.of(new byte[size]))
                .toList();
        var sent = new ArrayList<Payload>();
        for (var part : ForwardedProposals.split(new ForwardedProposal(2, 1, 5, Entry.Type.NORMAL, payloads))) {
            int bytes = MessageCodec.encode(new PeerMessage.Raft(part)).getSerializedSize();
            assertTrue(part.payloads().size() == 1 || bytes <= PeerMessage.MAX_FORWARDED_BYTES);
            sent.addAll(part.payloads());
        }
        assertEquals(payloads, sent);
    }
}
