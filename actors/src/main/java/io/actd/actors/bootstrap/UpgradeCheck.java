package io.actd.actors.bootstrap;

import com.google.common.collect.Maps;
import io.actd.actors.bootstrap.StartProtocol.LoadedOutdated;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.bootstrap.StartProtocol.Upgrade;
import io.actd.actors.bootstrap.StartProtocol.Warn;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides whether a member may run on a store from before the last release. It may if the whole cluster was stopped and
 * upgraded, but not beside peers of that release.
 *
 * <p>A peer that is down could return with either release. The member therefore waits until a majority of the voters is
 * upgraded, without which it could not serve anyway. Until then it applies nothing, so its earlier release can still
 * use the files. Afterwards the transport cuts off any outdated peer that returns.
 */
final class UpgradeCheck {
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);
    private static final String REMEDY = "upgrade the cluster by one release at a time, or stop all of its members"
            + " before you start the first one with actd " + ServerVersion.ACTD;

    private final StartContext context;
    private final long memberId;
    private final LoadedOutdated stored;
    private long warnedNanos;

    UpgradeCheck(StartContext context, long memberId, LoadedOutdated stored) {
        this.context = context;
        this.memberId = memberId;
        this.stored = stored;
        this.warnedNanos = context.nanos();
    }

    /** Returns whether the responder runs a release before the last one, or has not finished its upgrade from one. */
    static boolean isOutdated(ClusterInfoResponse response) {
        return leastVersion(response).isOutdated();
    }

    /** Returns whether the responder is a member that already runs with a supported release. */
    static boolean isUpgradedAndOpen(ClusterInfoResponse response) {
        return response.getReady() && isUpgraded(response);
    }

    private static boolean isUpgraded(ClusterInfoResponse response) {
        return leastVersion(response).level() >= ServerVersion.OLDEST_PEER.level();
    }

    /** A responder that does not tell its own version has at least that of its cluster. */
    private static ServerVersion leastVersion(ClusterInfoResponse response) {
        var text = response.getServerVersion().isEmpty() ? response.getClusterVersion() : response.getServerVersion();
        return ServerVersion.parseOrLowest(text);
    }

    /** Returns the stop of a process without a log that has found an outdated member at this address. */
    static Stop rejectJoin(String address) {
        return new Stop(Stop.Cause.REJECTED, describe(address) + "; " + REMEDY);
    }

    private static String describe(String address) {
        return "the member at " + address + " has not completed an upgrade to actd "
                + ServerVersion.OLDEST_PEER.release() + ", and a rolling upgrade cannot skip a release";
    }

    /** Keeps the peer URLs of the stored membership among the addresses that are asked. */
    void learnAddresses() {
        stored.members().forEach(member -> context.addresses.learn(member.getPeerURLsList(), context.nanos()));
    }

    /**
     * Emits {@link Upgrade} or {@link Stop} and returns true, unless it is too early to decide.
     *
     * @param peers the latest responses of this cluster's members, by address
     */
    boolean decide(Map<String, ClusterInfoResponse> peers) {
        if (peers.values().stream().anyMatch(UpgradeCheck::isUpgradedAndOpen)) return upgrade();
        if (!context.addresses.allHaveOutcomes()) return false;
        var outdated = Maps.filterValues(peers, UpgradeCheck::isOutdated).keySet();
        if (!outdated.isEmpty()) {
            var reason = describe(outdated.iterator().next())
                    + ". The earlier release can still start on this member's data. Either " + REMEDY;
            context.emit(new Stop(Stop.Cause.REJECTED, reason));
            return true;
        }
        var missing = new HashSet<>(stored.voters());
        missing.remove(memberId);
        peers.values().stream().filter(UpgradeCheck::isUpgraded).forEach(peer -> missing.remove(peer.getMemberId()));
        if (2 * missing.size() < stored.voters().size()) return upgrade();
        if (context.hasPassed(warnedNanos, WARNING_INTERVAL)) warn(missing);
        return false;
    }

    private boolean upgrade() {
        context.emit(new Upgrade());
        return true;
    }

    private void warn(Set<Long> missing) {
        warnedNanos = context.nanos();
        List<String> urls = stored.members().stream()
                .filter(member -> missing.contains(member.getID()))
                .flatMap(member -> member.getPeerURLsList().stream())
                .toList();
        context.emit(new Warn(
                "the data is from a release before actd " + ServerVersion.OLDEST_PEER.release()
                        + ", so this member waits until a majority of the voters runs actd " + ServerVersion.ACTD
                        + "; stop all members, and start them with this release",
                Map.of("waiting-for", urls)));
    }
}
