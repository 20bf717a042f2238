package io.actd.simulation.fault;

import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.wal.ConfChange;
import io.actd.raft.Entry;
import io.actd.raft.Message;
import io.actd.simulation.check.MembershipState;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import io.actd.simulation.scheduler.VirtualProcess;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.testkit.fault.Fault.Kind;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Injects {@link ChangeFault}s. It learns from the leader's messages when a change is proposed, and when it is
 * committed.
 */
final class ChangeFaults {
    private static final long OFF_NANOS = 8_000_000_000L;
    /** Up to about two syncs, so that some members have stored or applied the change and others have not. */
    private static final long MAX_DELAY_NANOS = 10_000_000L;

    private record Change(long index, Host subject, boolean promotes, boolean demotes) {}

    private final List<Host> hosts;
    private final Nemesis nemesis;
    private final SimulatedNetwork network;
    private final Supplier<MembershipState> membership;
    private final VirtualProcess process;
    private final SplittableRandom random;
    private final Deque<PlannedFault> armed = new ArrayDeque<>();
    private long lastIndex;
    private @Nullable Change uncommitted;

    ChangeFaults(
            List<Host> hosts,
            Nemesis nemesis,
            SimulatedNetwork network,
            Supplier<MembershipState> membership,
            VirtualProcess process,
            SplittableRandom random) {
        this.hosts = hosts;
        this.nemesis = nemesis;
        this.network = network;
        this.membership = membership;
        this.process = process;
        this.random = random;
    }

    void arm(PlannedFault fault) {
        armed.push(fault);
        nemesis.undoAfter(fault, () -> armed.remove(fault));
    }

    void onSent(Message message) {
        if (message instanceof Message.Heartbeat heartbeat) onCommitIndex(message.from(), heartbeat.commitIndex());
        if (!(message instanceof Message.AppendEntries append)) return;
        onCommitIndex(message.from(), append.leaderCommit());
        for (var entry : append.entries()) {
            if (entry.type() != Entry.Type.CONF_CHANGE || entry.index() <= lastIndex) continue;
            lastIndex = entry.index();
            onProposed(hostOf(message.from()).orElseThrow(), entry);
        }
    }

    private void onProposed(Host leader, Entry entry) {
        var parsed = ConfChanges.parse(entry.payload().bytes());
        // A joining process does not have its ID yet.
        var subject = hostOf(parsed.getNodeId()).orElse(leader);
        boolean demotes = membership.get().voters().contains(parsed.getNodeId());
        uncommitted = new Change(entry.index(), subject, parsed.getType() == ConfChange.Type.AddNode, demotes);
        if (isArmed(ChangeFault.LEADER_CRASHES)) injectSoon(Kind.POWER_LOSS, leader);
        if (isArmed(ChangeFault.DEMOTED_MEMBER_CAMPAIGNS) && demotes) {

            // Without the responses, the leader cannot commit the entry before the election.
            disconnect(
                    hosts.stream()
                            .map(host -> new Link(host.address(), leader.address()))
                            .toList(),
                    OFF_NANOS / 8);
            var timeoutNow =
                    new PeerMessage.Raft(new Message.TimeoutNow(leader.memberId(), subject.memberId(), entry.term()));
            process.after(10 * MAX_DELAY_NANOS, "campaign", () -> network.deliver(timeoutNow));
        }
    }

    private void onCommitIndex(long leaderId, long commitIndex) {
        var change = uncommitted;
        if (change == null || commitIndex < change.index()) return;
        uncommitted = null;
        var leader = hostOf(leaderId).orElseThrow();
        var state = membership.get();
        var others = hosts.stream()
                .filter(host -> host != leader && host.api() != null)
                .toList();
        if (isArmed(ChangeFault.DEMOTED_MEMBER_CAMPAIGNS) && change.demotes() && change.subject() == leader) {
            nemesis.count(armed.element());
        }
        if (isArmed(ChangeFault.ALL_RESTART)) injectSoon(Kind.POWER_LOSS_OF_ALL, leader);
        if (isArmed(ChangeFault.COMMIT_NOTICE_LOST) && !others.isEmpty()) {
            var informed = others.get(random.nextInt(others.size()));
            disconnect(
                    hosts.stream()
                            .filter(host -> host != informed)
                            .map(host -> new Link(leader.address(), host.address()))
                            .toList(),
                    OFF_NANOS);
            injectSoon(Kind.OFF, leader);
        }
        if (isArmed(ChangeFault.STANDBY_FAILS) && change.promotes()) injectSoon(Kind.OFF, change.subject());
        if (isArmed(ChangeFault.STANDBY_FAILS) && change.demotes()) {
            others.stream()
                    .filter(host -> !state.isVoter(host))
                    .findFirst()
                    .ifPresent(standby -> injectSoon(Kind.OFF, standby));
        }
        if (isArmed(ChangeFault.ZONE_FAILS) && change.promotes()) {
            var zones = hosts.stream().filter(state::isVoter).map(Host::zone).toList();
            injectSoon(
                    Kind.ZONE_OFF,
                    Collections.max(hosts, Comparator.comparingInt(host -> Collections.frequency(zones, host.zone()))),
                    0);
        }
    }

    private boolean isArmed(ChangeFault fault) {
        return !armed.isEmpty() && ChangeFault.ALL.get(armed.element().argument()) == fault;
    }

    private void injectSoon(Kind kind, Host host) {
        injectSoon(kind, host, random.nextLong(MAX_DELAY_NANOS));
    }

    /** Never injects at once, because the sender's code is still running. */
    private void injectSoon(Kind kind, Host host, long delayNanos) {
        nemesis.count(armed.element());
        process.after(
                delayNanos,
                "fault",
                () -> nemesis.begin(new PlannedFault(process.nanoTime(), kind, hosts.indexOf(host), OFF_NANOS, 0)));
    }

    private void disconnect(List<Link> links, long nanos) {
        links.forEach(network::disconnect);
        nemesis.undoAfter(armed.element().lasting(nanos), () -> links.forEach(network::reconnect));
    }

    private Optional<Host> hostOf(long memberId) {
        return hosts.stream().filter(host -> host.memberId() == memberId).findAny();
    }
}
