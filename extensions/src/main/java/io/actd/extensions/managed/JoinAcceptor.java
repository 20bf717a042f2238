package io.actd.extensions.managed;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.StartContext;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.RequestException;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.JoinRejection.Kind;
import io.actd.protocol.join.JoinRequest;
import io.actd.protocol.join.ProcessFlags;
import io.actd.raft.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Handles the {@link JoinRequest}s that reach a process with managed membership (ADR 8). Only the leader acts on them,
 * because a follower may be cut off from a member that is alive. It proposes one change at a time, and only one that
 * its applied state allows. The sender repeats its request until the cluster's description shows the change.
 * Thread-safe; does not block.
 */
final class JoinAcceptor implements MembershipMode.JoinHandler {
    private static final Pattern NAME = Pattern.compile("[^\\p{C}\\s,]{1," + ManagedCommands.MAX_NAME_LENGTH + "}");

    /** Election timeouts that a member gets to connect, after it was accepted or this process has started. */
    private static final int CONNECT_TIMEOUTS = 10;

    private final ProcessFlags flags;
    private final Clock clock;
    private final long connectNanos;
    private final long startNanos;
    /** When this process has last proposed a change of each member. */
    private final Map<Long, Long> changedNanos = new HashMap<>();

    private volatile boolean proposing;

    /** Creates the acceptor of a process that starts now with these flags. */
    JoinAcceptor(ProcessFlags flags, Clock clock, Duration electionTimeout) {
        this.flags = flags;
        this.clock = clock;
        this.connectNanos = CONNECT_TIMEOUTS * electionTimeout.toNanos();
        this.startNanos = clock.nanoTime();
    }

    /** Returns what is wrong with the names or peer URLs, or null if they are valid. */
    static @Nullable String check(ProcessFlags process) {
        if (!NAME.matcher(process.getName()).matches()
                || !process.getInitialMembersList().stream().allMatch(NAME.asMatchPredicate())) {
            return "a member's name has 1 to " + ManagedCommands.MAX_NAME_LENGTH
                    + " characters, without spaces and commas";
        }
        var urls = process.getPeerUrlsList();
        return urls.isEmpty()
                        || urls.size() > StartContext.MAX_URLS
                        || !urls.stream().allMatch(StartContext::isUrl)
                ? "a member has 1 to " + StartContext.MAX_URLS + " peer URLs of at most 300 characters"
                : null;
    }

    @Override
    public synchronized @Nullable JoinRejection onRequest(JoinRequest request, MemberApi member) {
        return member.status().isLeader() && !proposing && request.getDisk() != 0 ? handle(request, member) : null;
    }

    private @Nullable JoinRejection handle(JoinRequest request, MemberApi leader) {
        if (request.getIncarnation() != leader.disk().incarnation().id()
                || !request.getFlags().getToken().equals(flags.getToken())) {
            return reject(Kind.TEMPORARY, "the leader belongs to another cluster");
        }
        var invalid = check(request.getFlags());
        if (invalid != null) return reject(Kind.PERMANENT, invalid);
        changedNanos.values().removeIf(nanos -> clock.nanoTime() - nanos >= connectNanos);
        var table = leader.state().members();
        if (table.disks().containsValue(request.getDisk())) return null;
        if (table.wasRemoved(request.getDisk()) || table.find(request.getDisk()) != null) {
            return reject(Kind.DISK_USED, "this disk belonged to a member that was removed");
        }
        var unfit = checkFlags(request.getFlags(), leader);
        if (unfit != null) return unfit;
        for (var other : table.all()) {
            if (isConnected(other, leader)
                    && !Collections.disjoint(other.getPeerURLsList(), request.getUnreachedUrlsList())) {
                return rejectAsConnected(other);
            }
        }
        var reached = new ArrayList<>(request.getFlags().getPeerUrlsList());
        reached.removeAll(request.getUnreachedUrlsList());
        if (reached.isEmpty()) return reject(Kind.TEMPORARY, "no other member has reached this one at its peer URLs");
        return join(
                request.getFlags().toBuilder()
                        .clearPeerUrls()
                        .addAllPeerUrls(reached)
                        .build(),
                request.getDisk(),
                leader);
    }

    private static @Nullable JoinRejection checkFlags(ProcessFlags sender, MemberApi leader) {
        if (ManagedTable.of(leader).isDrained(sender.getName())) {
            return reject(
                    Kind.DRAINED,
                    "the member \"" + sender.getName()
                            + "\" was drained; to let it join again, run \"actdctl cluster drain --cancel "
                            + sender.getName() + "\"");
        }
        var version = leader.state().members().version();
        if (version != null && !supports(sender, version)) {
            return reject(Kind.PERMANENT, "this release of actd is older than the cluster version " + version);
        }
        var managed = ManagedTable.of(leader).get();
        var given = settings(sender.getVoters(), sender.getLeaderZone());
        var current = settings(
                managed.getSettings().getVoters(), managed.getSettings().getLeaderZone());
        var accepted = List.of(managed.getSettings(), managed.getInitialSettings());
        boolean agrees = accepted.stream().anyMatch(each -> each.getVoters() == sender.getVoters())
                && accepted.stream().anyMatch(each -> each.getLeaderZone().equals(sender.getLeaderZone()));
        // One rollout may start this process and change the settings, in either order.
        return !managed.hasSettings() || agrees
                ? null
                : reject(Kind.TEMPORARY, "conflicting settings: the cluster has " + current + ", this member " + given);
    }

    private static boolean supports(ProcessFlags sender, ServerVersion version) {
        try {
            return ServerVersion.parse(sender.getServerVersion()).compareTo(version) >= 0;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Formats the settings on which all processes must agree. */
    static String settings(int voters, String leaderZone) {
        return "--voters=" + voters + (leaderZone.isEmpty() ? "" : " --leader-zone=" + leaderZone);
    }

    /**
     * Proposes the next change that lets the sender join, or returns why it cannot.
     *
     * @param sender its flags, with only the peer URLs at which it was reached
     */
    private @Nullable JoinRejection join(ProcessFlags sender, long disk, MemberApi leader) {
        var table = leader.state().members();
        var predecessors = table.all().stream()
                .filter(other -> other.getName().equals(sender.getName()) || sharesUrl(other, sender))
                .sorted(Comparator.comparing(other -> !other.getName().equals(sender.getName())))
                .toList();
        for (var other : predecessors) {
            // The sender was reached at this URL, so a member with another name that is still connected has moved.
            if (!other.getName().equals(sender.getName()) && isConnected(other, leader)) {
                return releaseUrls(other, sender, leader);
            }
            var alive = checkGone(other, leader);
            if (alive != null) return alive;
        }
        long lostId = findLost(predecessors, sender, table.membership());
        if (Objects.equals(table.disks().get(lostId), 0L)) return propose(leader, new MemberChange.Bind(lostId, disk));
        if (lostId != 0 && !sender.getReplaceLostDisks()) {
            return reject(
                    Kind.PERMANENT,
                    describe(predecessors.getFirst()) + " has another disk, and --replace-lost-disks is false");
        }
        if (!ManagedTable.of(leader).isEnabled() && (lostId == 0 || table.isReplacingOther(lostId))) {
            return reject(
                    Kind.TEMPORARY,
                    "the leader has not turned on managed membership yet; if this"
                            + " lasts, check that all members run with --voters");
        }
        for (var other : predecessors) {
            if (other.getID() != lostId && sharesUrl(other, sender)) return releaseUrls(other, sender, leader);
        }
        return proposeJoin(sender, disk, lostId, leader);
    }

    /**
     * Returns the ID of the member that the sender replaces, or 0. A voter whose address was reused may only be
     * restarting elsewhere, so it keeps its grace period.
     *
     * @param predecessors the members with the sender's name or one of its URLs, the one with its name first
     */
    private static long findLost(List<Member> predecessors, ProcessFlags sender, Membership membership) {
        if (predecessors.isEmpty()) return 0;
        var first = predecessors.getFirst();
        return first.getName().equals(sender.getName()) || !membership.isVoter(first.getID()) ? first.getID() : 0;
    }

    /** Proposes to add the sender as a learner, in place of the member {@code lostId} unless that is 0. */
    private @Nullable JoinRejection proposeJoin(ProcessFlags sender, long disk, long lostId, MemberApi leader) {
        var replica = Member.newBuilder()
                .setID(disk)
                .setName(sender.getName())
                .addAllPeerURLs(sender.getPeerUrlsList())
                .setIsLearner(true)
                .build();
        if (!ManagedTable.of(leader).isEnabled()) {
            // The cluster version, which managed membership needs, may be waiting for the lost member.
            changedNanos.put(disk, clock.nanoTime());
            return propose(leader, new MemberChange.Replace(lostId, replica));
        }
        try {
            ManagedTable.of(leader).checkJoin(replica, lostId);
        } catch (RequestException e) {
            return reject(Kind.TEMPORARY, String.valueOf(e.getMessage()));
        }
        return propose(
                leader, new MemberChange.Automatic(ManagedChanges.join(replica, lostId, clock.epochMillis()), 0));
    }

    private @Nullable JoinRejection checkGone(Member other, MemberApi leader) {
        if (isConnected(other, leader)) return rejectAsConnected(other);
        if (leader.connections().disconnects(other.getID()) > 0) return null;
        return clock.nanoTime() - changedNanos.getOrDefault(other.getID(), startNanos) < connectNanos
                ? reject(Kind.TEMPORARY, describe(other) + " has the same name or peer URL, and may still connect")
                : null;
    }

    private static boolean isConnected(Member other, MemberApi leader) {
        return other.getID() == leader.memberId() || leader.isConnected(other.getID());
    }

    private static JoinRejection rejectAsConnected(Member other) {
        return reject(Kind.CONNECTED, describe(other) + " is connected, and has the same name or peer URL");
    }

    /** Takes the sender's URLs from a member that no longer has them. That member records its new ones itself. */
    private @Nullable JoinRejection releaseUrls(Member other, ProcessFlags sender, MemberApi leader) {
        var remaining = new ArrayList<>(other.getPeerURLsList());
        remaining.removeAll(sender.getPeerUrlsList());
        return propose(leader, new MemberChange.Update(other.getID(), remaining));
    }

    /** Proposes a change, and returns null, for no rejection. */
    private @Nullable JoinRejection propose(MemberApi leader, MemberChange change) {
        proposing = true;
        changedNanos.put(change.memberId(), clock.nanoTime());
        leader.changeMembers(change, outcome -> proposing = false);
        return null;
    }

    private static boolean sharesUrl(Member member, ProcessFlags process) {
        return !Collections.disjoint(member.getPeerURLsList(), process.getPeerUrlsList());
    }

    private static String describe(Member member) {
        return "the member \"" + member.getName() + "\" at " + String.join(",", member.getPeerURLsList());
    }

    private static JoinRejection reject(Kind kind, String reason) {
        return JoinRejection.newBuilder().setKind(kind).setReason(reason).build();
    }
}
