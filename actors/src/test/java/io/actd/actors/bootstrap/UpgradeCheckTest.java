package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.StartFixture.ELECTION_TIMEOUT;
import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartProtocol.LoadedOutdated;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.bootstrap.StartProtocol.Upgrade;
import io.actd.actors.bootstrap.StartProtocol.Warn;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The stores of the voters 1, 2 and 3 at a, b and c are from 0.5.0. Their flags name no address. */
class UpgradeCheckTest {
    private static final String OUTDATED = "3.7.0+15.actd-0.5.0";
    private static final Incarnation INCARNATION = new Incarnation(9, 1_000, Map.of());
    private static final List<Member> MEMBERS = List.of(member(1, "a"), member(2, "b"), member(3, "c"));

    private final StartFixture fixture = new StartFixture();

    private static StartFlags flags(String name) {
        var named = Lists.transform(MEMBERS, member -> member.toBuilder()
                .setName(member.getPeerURLs(0).substring("http://".length()))
                .build());
        var mode = new ManualMode(named, true, 1, (one, other) -> false);
        return new StartFlags(name, "", urls(name), ELECTION_TIMEOUT, true, false, mode);
    }

    private Process upgrade(long id, String name) {
        var process = fixture.start(
                name,
                List.of(),
                (processId, now) ->
                        StartProtocol.restart(flags(name), processId, now, new WalMetadata(id, 7), INCARNATION));
        process.step(new LoadedOutdated(MEMBERS, Set.of(1L, 2L, 3L)));
        fixture.runSeconds(1);
        return process;
    }

    private ClusterInfoResponse.Builder running(String name, String clusterVersion) {
        return fixture.respond(name, new ClusterDescription(7, clusterVersion, MEMBERS, INCARNATION, Map.of()));
    }

    private static void assertRefuses(Process process) {
        var reason = process.only(Stop.class).reason();
        assertTrue(reason.contains("http://c") && reason.contains("stop all of its members"), reason);
        assertEquals(List.of(), process.all(Upgrade.class));
    }

    @Test
    void outdatedPeerRuns_memberRefuses() {
        running("c", OUTDATED);
        assertRefuses(upgrade(1, "a"));
    }

    @Test
    void outdatedPeerRuns_emptyDiskRefuses() {
        running("c", OUTDATED);
        var disk = new DiskIdentity(1, false, Incarnation.UNKNOWN);
        var empty = fixture.start("a", urls("c"), (id, now) -> StartProtocol.first(flags("a"), id, now, disk));
        fixture.runSeconds(1);
        assertRefuses(empty);
    }

    @Test
    void peersAreDown_memberWaitsAndRefusesWhenAnOutdatedOneReturns() {
        var one = upgrade(1, "a");
        fixture.runSeconds(10);
        one.assertWaits("a majority of the voters");
        assertEquals(Map.of("waiting-for", urls("b", "c")), one.only(Warn.class).fields());

        running("c", OUTDATED);
        fixture.runSeconds(1);
        assertRefuses(one);
    }

    @Test
    void majorityIsUpgraded_bothContinue() {
        var one = upgrade(1, "a");
        assertEquals(List.of(), one.all(Upgrade.class));
        var two = upgrade(2, "b");
        one.only(Upgrade.class);
        two.only(Upgrade.class);
    }

    @Test
    void clusterRunsUpgraded_outdatedPeerDoesNotStopARestart() {
        running("b", OUTDATED).setServerVersion(ServerVersion.CURRENT.toString());
        running("c", OUTDATED);
        upgrade(1, "a").only(Upgrade.class);
    }

    @Test
    void onlyThisStoreLagsBehindTheLastRelease_memberContinues() {
        running("b", ServerVersion.OLDEST_PEER.toString());
        upgrade(1, "a").only(Upgrade.class);
    }
}
