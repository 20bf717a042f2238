package io.actd.simulation.cluster;

import io.actd.actors.bootstrap.BootstrapProtocol;
import io.actd.actors.bootstrap.ClusterDescription.DiskStatus;
import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * A process without a log, until it knows its member id (ADR 8). It decides with the same classes as a real process: {@link
 * BootstrapProtocol} and the answers of the other members. Only the questions are simulated; they use links that may be cut.
 */
final class BootstrappingProcess {
    private static final long ASK_AGAIN_NANOS = 100_000_000L;
    private static final long ANSWER_NANOS = 1_000_000L;

    /** The other machines, and the links to them. */
    interface Others {
        List<Machine> all();

        boolean reach(Machine from, Machine to);
    }

    private final Machine self;
    private final MemberConfig flags;
    private final VirtualProcess process;
    private final Others others;
    private final DiskIdentity disk;
    private final boolean takesAnyDisk;
    private final BootstrapProtocol founding;
    private final Runnable beginAnew;
    private final BiConsumer<MemberConfig, Incarnation> arrived;
    private final Set<Machine> asked = new HashSet<>();
    /** The id of the member that this disk is to replace, 0 until that is known. */
    private long seat;

    private boolean over;

    /**
     * @param flags from the command line, with its id among the founders
     * @param takesAnyDisk whether it begins at once where it had to ask for its place again
     * @param beginAnew called if the member needs another disk
     * @param arrived gets, once, the member's configuration and the history of its cluster
     */
    BootstrappingProcess(
            Machine self,
            MemberConfig flags,
            VirtualProcess process,
            Others others,
            DiskIdentity disk,
            boolean takesAnyDisk,
            Runnable beginAnew,
            BiConsumer<MemberConfig, Incarnation> arrived) {
        this.self = self;
        this.flags = flags;
        this.process = process;
        this.others = others;
        this.disk = disk;
        this.takesAnyDisk = takesAnyDisk;
        this.beginAnew = beginAnew;
        this.arrived = arrived;
        var founders = flags.initialMembers().stream().map(Member::getID).collect(Collectors.toSet());
        this.founding = new BootstrapProtocol(flags.clusterId(), flags.self().getID(), disk.disk(), founders);
    }

    /** The answer to other members. */
    DescribeResponse answer() {
        return isFounder() ? founding.response() : NotReady.INSTANCE;
    }

    private boolean isFounder() {
        return flags.initialMembers().stream()
                .anyMatch(member -> member.getID() == flags.self().getID());
    }

    void ask() {
        if (isFounder() && founding.isBootstrapped()) {
            over = true;
            // A real founder passes the wall-clock time; here all founders use the same constant.
            arrived.accept(flags, founding.incarnation(1));
        }
        if (over) return;
        for (var other : others.all()) if (other != self && asked.add(other)) ask(other);
        process.after(ASK_AGAIN_NANOS, "ask", this::ask);
    }

    private void ask(Machine other) {
        int round = founding.round();
        long about = seat == 0 ? flags.self().getID() : seat;
        long replacement = seat == 0 ? 0 : disk.disk();
        process.after(ANSWER_NANOS, "asked", () -> {
            asked.remove(other);
            var its = other.process();
            if (its == null || its.isPaused() || !others.reach(self, other) || !others.reach(other, self)) return;
            hear(round, other.describe(about, replacement));
        });
    }

    private void hear(int round, DescribeResponse answer) {
        if (over) return;
        switch (answer) {
            case NotReady notReady -> {}
            case Starting starting -> {}
            case Bootstrapping other -> founding.onResponse(round, other);
            case Described described -> {
                founding.onPeerBootstrapped(described.cluster().incarnation().initialDisks());
                if (!founding.isBootstrapped() || !isFounder()) join(described);
            }
        }
    }

    private void join(Described described) {
        var running = described.cluster();
        var urls = flags.self().getPeerURLsList();
        var own = running.members().stream()
                .filter(member -> member.getPeerURLsList().equals(urls))
                .findFirst();
        if (own.isEmpty()) return;
        var standing = running.diskStatus(own.get(), disk.disk());
        switch (takesAnyDisk && standing == DiskStatus.MISMATCH ? DiskStatus.REGISTERED : standing) {
            case REGISTERED, FIRST -> {
                over = true;
                var its = Machine.joining(flags, own.get().getID(), running.members());
                arrived.accept(its, running.incarnation());
            }
            case AWAITING_REGISTRATION, MISMATCH -> {
                over = described.replacementRemoved();
                seat = own.get().getID();
                if (over) beginAnew.run();
            }
        }
    }
}
