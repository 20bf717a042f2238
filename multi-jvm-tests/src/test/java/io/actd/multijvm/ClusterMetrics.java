package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ScrapedMetrics;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.function.DoublePredicate;
import java.util.stream.Collectors;

/**
 * Checks the metrics that the three members of {@link ClusterIT} report about themselves and their peers while members
 * stop and start (operations.md §8).
 */
final class ClusterMetrics {
    private static final int MORE_THAN_THE_LOG_KEEPS = 300;
    private static final String FAILED = "etcd_server_proposals_failed_total";

    private final Members<ServerProcess> cluster;

    ClusterMetrics(Members<ServerProcess> cluster) {
        this.cluster = cluster;
    }

    void assertRolesAndPeers() {
        for (ServerProcess member : cluster.members()) {
            awaitValue(member, "etcd_server_has_leader", 1);
            awaitLeaderGauge(member);
            awaitValue(member, "etcd_server_is_learner", 0);
            awaitValue(member, "etcd_server_id{server_id=\"" + hex(member) + "\"}", 1);
            awaitValue(member, "etcd_cluster_version{cluster_version=\"3.7\"}", 1);
            awaitValue(member, "etcd_server_feature_enabled{name=\"LeaseCheckpoint\",stage=\"ALPHA\"}", 1);
            await(member, "etcd_server_leader_changes_seen_total", changes -> changes >= 1);
            for (ServerProcess other : cluster.members()) {
                if (other == member) continue;
                awaitValue(member, "etcd_network_known_peers" + between(member, other), 1);
                awaitValue(member, "etcd_network_active_peers" + between(member, other), 1);
                awaitValue(member, "actd_cluster_peer_reachable{To=\"" + hex(other) + "\"}", 1);
            }
        }
    }

    void assertProposalsAreCounted() {
        cluster.inOneTerm(() -> {
            ServerProcess leader = cluster.leader();
            ServerProcess follower = cluster.follower();
            Map<ServerProcess, Double> failedBefore = cluster.members().stream()
                    .collect(Collectors.toMap(member -> member, member -> current(member, FAILED)));
            puts(follower, 20);
            double committed = current(follower, "etcd_server_proposals_committed_total");
            for (ServerProcess member : cluster.members()) {
                await(member, "etcd_server_proposals_committed_total", index -> index >= committed);
                await(member, "etcd_server_proposals_applied_total", index -> index >= committed);
                awaitValue(member, "etcd_server_proposals_pending", 0);
                assertEquals(failedBefore.get(member), current(member, FAILED), FAILED);
                awaitPutCount(member);
                await(member, "etcd_disk_wal_fsync_duration_seconds_count", fsyncs -> fsyncs >= 1);
            }
            await(follower, "etcd_network_peer_sent_bytes_total{To=\"" + hex(leader) + "\"}", bytes -> bytes > 0);
            await(leader, "etcd_network_peer_received_bytes_total{From=\"" + hex(follower) + "\"}", bytes -> bytes > 0);
            await(
                    leader,
                    "etcd_network_peer_round_trip_time_seconds_count{To=\"" + hex(follower) + "\"}",
                    responses -> responses > 0);
        });
    }

    /** The member counts every put it has applied, whichever member the client asked. */
    private static void awaitPutCount(ServerProcess member) {
        String series = "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"true\",version=\"v3\"}";
        Await.until(series, () -> {
            double shown = current(member, series);
            return shown >= 20 && shown == member.puts();
        });
    }

    /** Kills the leader, which its peers must report as unreachable, lets it catch up, and returns it. */
    ServerProcess assertLeaderRestartIsReported() {
        ServerProcess killed = cluster.leader();
        String id = hex(killed);
        List<ServerProcess> survivors =
                cluster.members().stream().filter(member -> member != killed).toList();
        List<Double> changesBefore = survivors.stream()
                .map(member -> current(member, "etcd_server_leader_changes_seen_total"))
                .toList();
        List<String> labels =
                survivors.stream().map(member -> between(member, killed)).toList();
        killed.kill9();
        for (int i = 0; i < survivors.size(); i++) {
            ServerProcess survivor = survivors.get(i);
            double before = changesBefore.get(i);
            await(survivor, "etcd_server_leader_changes_seen_total", changes -> changes > before);
            awaitLeaderGauge(survivor);
            awaitValue(survivor, "etcd_network_known_peers" + labels.get(i), 1);
            awaitValue(survivor, "etcd_network_active_peers" + labels.get(i), 0);
            await(survivor, "etcd_network_disconnected_peers_total" + labels.get(i), times -> times >= 1);
            awaitValue(survivor, "actd_cluster_peer_reachable{To=\"" + id + "\"}", 0);
        }
        awaitAny(survivors, "etcd_network_peer_sent_failures_total{To=\"" + id + "\"}");
        puts(survivors.get(0), MORE_THAN_THE_LOG_KEEPS);
        for (ServerProcess survivor : survivors) {
            survivor.log().await("saved snapshot to disk", Await.TIMEOUT); // spec OP-89
        }

        long keys;
        try (EtcdClient client = killed.restart().connect()) {
            keys = Await.retry("all keys are read", () -> client.all(0)).getCount();
        }
        assertTrue(keys >= MORE_THAN_THE_LOG_KEEPS, keys + " keys");
        for (ServerProcess member : cluster.members()) {
            awaitValue(member, "etcd_debugging_mvcc_keys_total", (double) keys);
        }
        return killed;
    }

    static void assertProposalWithoutMajorityFails(ServerProcess left) {
        awaitValue(left, "etcd_server_has_leader", 0);
        double failed = current(left, FAILED);
        try (EtcdClient client = left.connect()) {
            assertThrows(StatusRuntimeException.class, () -> client.put("k", "v"));
        }
        awaitValue(left, FAILED, failed + 1);
        awaitValue(left, "etcd_server_proposals_pending", 0);
    }

    /** Each call puts the same keys. */
    private static void puts(ServerProcess at, int count) {
        try (EtcdClient client = at.connect()) {
            for (int i = 0; i < count; i++) {
                String key = "key-" + i;
                Await.retry(key + " is put", () -> client.put(key, "v"));
            }
        }
    }

    private static String hex(ServerProcess member) {
        return Long.toHexString(member.id());
    }

    private static String between(ServerProcess local, ServerProcess remote) {
        return "{Local=\"" + hex(local) + "\",Remote=\"" + hex(remote) + "\"}";
    }

    /** Waits until one of the members has a positive value. It may be any of them, because the leader may change. */
    private static ServerProcess awaitAny(List<ServerProcess> members, String series) {
        return Await.pollSlowly(series, () -> members.stream()
                .filter(member -> ScrapedMetrics.of(member)
                        .value(series)
                        .filter(n -> n > 0)
                        .isPresent())
                .findFirst());
    }

    private void awaitLeaderGauge(ServerProcess member) {
        Await.until("place of " + member.name(), () -> {
            boolean shown = current(member, "etcd_server_is_leader") == 1;
            return shown == (member == cluster.leader());
        });
    }

    /** The current value, as soon as the member responds. */
    private static double current(ServerProcess member, String series) {
        return ScrapedMetrics.await(member).value(series).orElseThrow();
    }

    private static void awaitValue(ServerProcess member, String series, double value) {
        await(member, series, shown -> shown == value);
    }

    private static void await(ServerProcess member, String series, DoublePredicate expected) {
        Await.pollSlowly(
                series + " of " + member.name(),
                () -> ScrapedMetrics.of(member).value(series).filter(expected::test));
    }
}
