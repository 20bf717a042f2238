package io.actd.multijvm.fault;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Certificates;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * An application uses one jetcd client for all members, while one member after another is killed, restarted or
 * replaced.
 */
final class JetcdApplication {
    private static final ByteSequence KEY = ByteSequence.from("jetcd", UTF_8);
    private static final int TTL_SECONDS = 45;

    private final FaultCluster cluster;
    private final List<Long> watchedVersions = new CopyOnWriteArrayList<>();
    private final AtomicInteger renewals = new AtomicInteger();
    private volatile boolean closing;

    /** The revision before the first put. Only one key is written, so each of its versions adds one. */
    private final long baseRevision;

    JetcdApplication(FaultCluster cluster) {
        this.cluster = cluster;
        this.baseRevision =
                cluster.member(0).put("before jetcd", "").getHeader().getRevision();
    }

    /** Asserts that the watch and the lease survive. */
    void run() throws Exception {
        var urls = cluster.members().stream()
                .map(member -> member.config().clientUrl())
                .toArray(String[]::new);
        var builder = Client.builder().endpoints(urls);
        if (urls[0].startsWith("https")) builder.sslContext(Certificates::asRoot);
        var jetcd = builder.build();
        try {
            long lease = jetcd.getLeaseClient().grant(TTL_SECONDS).get().getID();
            jetcd.getLeaseClient().keepAlive(lease, Observers.observer(response -> renewals.incrementAndGet()));
            watch(jetcd);
            Runnable write = () -> writeAndAwaitEvents(jetcd, lease);
            write.run();

            for (int i = 0; i < FaultCluster.times(1); i++) failEachMember(write);

            Await.count("renewals", renewals.get() + 1, renewals::get);
            assertEquals(
                    lease,
                    jetcd.getKVClient().get(KEY).get().getKvs().getFirst().getLease());
        } finally {
            closing = true;
            jetcd.close();
        }
    }

    private void failEachMember(Runnable write) {
        ClusterMember killed = cluster.leader();
        killed.kill();
        write.run();
        killed.restart();
        cluster.moveLeader(killed);

        List<ClusterMember> followers = cluster.followers();
        followers.getFirst().stop();
        write.run();
        followers.getFirst().restart();

        cluster.killAndRemove(followers.getLast());
        write.run();
        cluster.addAgain(followers.getLast());
        cluster.moveLeader(followers.getLast());
        write.run();
    }

    /**
     * jetcd resumes a watch by itself, unless the connection breaks while it sends. The application then watches again.
     */
    private void watch(Client jetcd) {
        var option = WatchOption.builder()
                .withRevision(baseRevision + watchedVersions.size() + 1)
                .build();
        Consumer<WatchResponse> onEvents = response -> response.getEvents()
                .forEach(event -> watchedVersions.add(event.getKeyValue().getVersion()));
        jetcd.getWatchClient().watch(KEY, option, Watch.listener(onEvents, error -> {}, () -> {
            if (!closing) watch(jetcd);
        }));
    }

    /** Puts the key, and asserts that the watch delivers each of its versions once and in order. */
    private void writeAndAwaitEvents(Client jetcd, long lease) {
        var option = PutOption.builder().withLeaseId(lease).build();
        long revision = Await.pollSlowly("a put of jetcd", () -> jetcd.getKVClient()
                        .put(KEY, KEY, option)
                        .orTimeout(10, TimeUnit.SECONDS)
                        .handle((response, failure) -> Optional.ofNullable(response))
                        .join())
                .getHeader()
                .getRevision();
        Await.count("events", revision - baseRevision, watchedVersions::size);
        var seen = List.copyOf(watchedVersions);
        assertEquals(LongStream.rangeClosed(1, seen.size()).boxed().toList(), seen);
    }
}
