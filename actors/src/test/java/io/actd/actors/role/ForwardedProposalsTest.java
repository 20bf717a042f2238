package io.actd.actors.role;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.peer.PeerMessage.Repeated;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.Command;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Entry;
import io.actd.raft.Message.ForwardedProposal;
import io.actd.raft.Payload;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a follower sends again the proposals that it passed on. */
class ForwardedProposalsTest {
    private static final long MILLI = 1_000_000;
    private static final RaftStatus FOLLOWING = new RaftStatus(RoleName.FOLLOWER, 1, 5, 0);

    private final PendingResponses pending = new PendingResponses(100, MemoryBudgets.ofHeap(1 << 30));
    private final List<Repeated> repeated = new ArrayList<>();
    private final ForwardedProposals passedOn = new ForwardedProposals(2, pending, repeated::add);

    private ForwardedProposal send(long atMillis, long... requestIds) {
        List<Payload> commands = Arrays.stream(requestIds)
                .<Payload>mapToObj(id -> {
                    var command = Command.of(InternalRaftRequest.newBuilder()
                            .setHeader(RequestHeader.newBuilder().setID(id))
                            .build());
                    pending.add(id, outcome -> {}, 0, 1, command);
                    pending.proposed(id, 5);
                    return command;
                })
                .toList();
        var proposal = new ForwardedProposal(2, 1, 5, Entry.Type.NORMAL, commands);
        passedOn.sent(proposal, atMillis * MILLI);
        return proposal;
    }

    private void done(long requestId) {
        pending.complete(requestId, Outcome.refused(EtcdError.STOPPED));
    }

    private List<ForwardedProposal> saysAgainAt(long millis) {
        repeated.clear();
        passedOn.tick(FOLLOWING, millis * MILLI);
        return repeated.stream().map(Repeated::proposal).toList();
    }

    @Test
    void laterOneIsDone_theEarlierWasLost() {
        var lost = send(5000, 10, 11);
        var later = send(5001, 12);
        assertEquals(List.of(), saysAgainAt(5100));
        done(12);
        assertEquals(List.of(lost), saysAgainAt(5200));
        assertEquals(List.of(), saysAgainAt(5300));
        assertEquals(List.of(), passedOn.takeBack(lost)); // the leader may have it by now
        assertEquals(List.of(), passedOn.takeBack(later));
    }

    @Test
    void noneIsDoneForASecond_allAreSaidAgain_asTheyWere() {
        var one = send(5000, 10, 11);
        var two = send(5500, 12);
        assertEquals(List.of(), saysAgainAt(5900));
        assertEquals(List.of(one), saysAgainAt(6000));
        assertEquals(List.of(two), saysAgainAt(6500));
        assertEquals(List.of(one), saysAgainAt(7000));
    }

    @Test
    void partIsDone_theLeaderHasIt() {
        send(5000, 10, 11);
        done(11);
        assertEquals(List.of(), saysAgainAt(9000));
    }

    @Test
    void batchThatNeverLeft_isTakenBack() {
        var unsent = send(5000, 10, 11);
        assertEquals(unsent.payloads(), passedOn.takeBack(unsent));
    }
}
