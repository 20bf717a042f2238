package io.actd.bench;

import com.google.common.collect.EvictingQueue;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** jetcd with round robin and its default retries. */
final class JetcdClient implements ClientUnderTest {
    private static final int MAX_PROBES = 1000;

    private final Client client;
    private final long memberId;

    /** The streams begin at the member with this ID. */
    JetcdClient(List<String> urls, long memberId) {
        this.client = Client.builder()
                .endpoints(urls.toArray(String[]::new))
                .loadBalancerPolicy("round_robin")
                .build();
        this.memberId = memberId;
    }

    /** Reads until all members take turns, and the next call goes to the wanted one. */
    private void advanceRoundRobin() throws Exception {
        var latest = EvictingQueue.<Long>create(FaultCluster.MEMBERS.size());
        for (int probe = 0; probe < MAX_PROBES; probe++) {
            latest.add(
                    await(client.getKVClient().get(bytes("probe"))).getHeader().getMemberId());
            if (Set.copyOf(latest).size() == FaultCluster.MEMBERS.size() && Objects.equals(latest.peek(), memberId)) {
                return;
            }
        }
        throw new IOException("jetcd does not use all members");
    }

    @Override
    public void put(String key, String value) throws Exception {
        await(client.getKVClient().put(bytes(key), bytes(value)));
    }

    @Override
    public String get(String key) throws Exception {
        var found = await(client.getKVClient().get(bytes(key))).getKvs();
        return found.isEmpty() ? "" : found.getFirst().getValue().toString(StandardCharsets.UTF_8);
    }

    @Override
    public boolean watch(String key, boolean requireLeader, Watcher watcher) throws Exception {
        var created = new CompletableFuture<Boolean>();
        // jetcd also reports the errors after which it resumes the watch.
        var lastError = new AtomicReference<>("no error");
        var listener = Watch.listener(
                response -> {
                    created.complete(true);
                    for (var event : response.getEvents()) {
                        watcher.onValue().accept(event.getKeyValue().getValue().toString(StandardCharsets.UTF_8));
                    }
                },
                error -> lastError.set(Calls.describe(error)),
                () -> watcher.onEnd().accept(String.valueOf(lastError.get())));
        var options = WatchOption.builder().withRequireLeader(requireLeader).withCreateNotify(true);
        advanceRoundRobin();
        client.getWatchClient().watch(bytes(key), options.build(), listener);
        return await(created);
    }

    @Override
    public void lock(String name, Consumer<String> onLoss) throws Exception {
        long lease = await(client.getLeaseClient().grant(LEASE_TTL.toSeconds())).getID();
        await(client.getLockClient().lock(bytes(name), lease));
        var renewed = new CompletableFuture<LeaseKeepAliveResponse>();
        var observer = Observers.<LeaseKeepAliveResponse>builder()
                .onNext(renewed::complete)
                .onCompleted(() -> onLoss.accept("the keep-alives have ended"));
        advanceRoundRobin();
        client.getLeaseClient().keepAlive(lease, observer.build());
        await(renewed);
    }

    private static <T> T await(CompletableFuture<T> call) throws Exception {
        return call.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        client.close();
    }
}
