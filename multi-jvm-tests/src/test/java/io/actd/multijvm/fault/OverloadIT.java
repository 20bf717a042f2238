package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.Load;
import io.actd.multijvm.load.LoadResult;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Order(Integer.MAX_VALUE) // needs processes of its own
@Tag("soak")
@Isolated
class OverloadIT {
    private static final Duration OVERLOAD = Duration.ofSeconds(2);
    private static final Duration TTL = Duration.ofSeconds(5);
    private static final int TIMES_THE_PEAK = 10;
    /** The target ratio of the throughput after an overload to the baseline. Reaching it stops the rounds early. */
    private static final double GOODPUT = 0.8;
    /** The minimum ratio of the throughput after an overload to the baseline, even on a busy host. */
    private static final double MIN_RECOVERY_RATIO = 0.5;

    private static final int VALUE_BYTES = 100;
    private static final int ROUNDS = 3;

    @RegisterExtension
    final FaultCluster cluster = new FaultCluster();

    // The throughput during the overload is only printed, because the sender takes CPU time from the members.
    @Test
    void tenfoldOverload_staysCorrectAndRecovers() {
        Load load = cluster.dedicated().start(3).load();
        load.allowLeaseExpiryDelay(OVERLOAD);
        load.sendBurst(300, 5_000, VALUE_BYTES);
        double meanwhile = 0;
        double after = 0;
        for (int i = 0; i < ROUNDS && after < GOODPUT; i++) {
            LoadResult usual = load.sendBurst(300, 10_000, VALUE_BYTES);
            LoadResult peak = usual.faster(load.sendBurst(3_000, 30_000, VALUE_BYTES));
            LoadResult over = load.sendAtRate(TIMES_THE_PEAK * peak.perSecond(), OVERLOAD, VALUE_BYTES);
            assertOverloaded(over, OVERLOAD);
            LoadResult recovered = load.sendBurst(300, 10_000, VALUE_BYTES);
            System.out.printf("peak %s; overload: %s; after it %s%n", peak, over, recovered);
            meanwhile = Math.max(meanwhile, over.ratioTo(peak));
            after = Math.max(after, recovered.ratioTo(usual));
        }
        System.out.printf("goodput under overload %.2f of the peak, after it %.2f of the usual%n", meanwhile, after);
        assertTrue(after >= MIN_RECOVERY_RATIO);
    }

    // Neither the keep-alives nor the peers' messages pass through this JVM, which the overload slows down too.
    @Test
    void tenfoldOverloadForSeveralTtls_renewedLeasesSurvive(@TempDir Path logs) {
        var etcdctl = Etcd.binary("etcdctl");
        Load load = cluster.dedicated().direct().start(3).load();
        load.allowLeaseExpiryDelay(TTL);
        LoadResult peak = load.sendBurst(3_000, 30_000, VALUE_BYTES);
        var holders = new ArrayList<ExternalMember>();
        try {
            for (var member : cluster.members()) {
                var endpoint = member.process().endpoint();
                var command = List.of(etcdctl, "--endpoints", endpoint, "lease", "keep-alive", grant(endpoint));
                holders.add(new ExternalMember(command, Map.of(), logs.resolve(member.name())));
            }
            LoadResult over = load.sendAtRate(TIMES_THE_PEAK * peak.perSecond(), TTL.multipliedBy(3), VALUE_BYTES);
            System.out.printf("peak %s; overload: %s%n", peak, over);
            assertOverloaded(over, TTL.multipliedBy(3));
            // etcdctl exits when the lease has expired, or after a TTL without a response.
            for (var holder : holders) assertTrue(holder.isAlive(), holder.log().tail(20));
        } finally {
            holders.forEach(ExternalMember::close);
        }
    }

    /** Members queue what they can serve before its deadline, so an overload may only leave a backlog. */
    private static void assertOverloaded(LoadResult result, Duration sending) {
        assertTrue(
                result.succeeded() < result.sent()
                        || result.nanos() > sending.plusSeconds(1).toNanos(),
                "no overload: " + result);
    }

    /** Returns the ID in hexadecimal. */
    private static String grant(String endpoint) {
        try (var client = EtcdClient.connect(endpoint)) {
            var grant = LeaseGrantRequest.newBuilder().setTTL(TTL.toSeconds()).build();
            return Long.toHexString(
                    client.call(LeaseGrpc.getLeaseGrantMethod(), grant).getID());
        }
    }
}
