package io.actd.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application uses one jetcd client for three members. Each stops in turn, so each stream loses its member. */
@Tag("slow")
class JetcdFailoverTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final ByteSequence KEY = ByteSequence.from("k", UTF_8);
    private static final int SIZE = 3;

    /** jetcd renews a lease after a third of its TTL, and the test waits for that. */
    private static final int TTL_SECONDS = 45;

    @TempDir
    Path dir;

    private final int[] ports = Ports.free(2 * SIZE);
    private final Map<Integer, Actd> members = new ConcurrentHashMap<>();
    private final List<Long> watchedRevisions = new CopyOnWriteArrayList<>();
    private final AtomicInteger renewals = new AtomicInteger();
    private volatile boolean closing;
    private Client jetcd;

    @AfterEach
    void stop() {
        closing = true;
        if (jetcd != null) jetcd.close();
        members.values().parallelStream().forEach(Actd::close);
    }

    @Test
    void eachMemberStopsInTurn_watchAndKeepAliveContinue() throws Exception {
        try (var starts = Executors.newCachedThreadPool()) {
            var all = IntStream.range(0, SIZE).<Callable<Actd>>mapToObj(member -> () -> start(member));
            for (var started : starts.invokeAll(all.toList())) started.get();
        }
        jetcd = Client.builder()
                .endpoints(IntStream.range(0, SIZE).mapToObj(this::clientUrl).toArray(String[]::new))
                .build();
        long lease = retry(() -> jetcd.getLeaseClient().grant(TTL_SECONDS)).getID();
        keepAlive(lease);
        await("the first renewal", () -> renewals.get() > 0);
        watch();
        putAndAwaitEvents(lease);

        for (int member = 0; member < SIZE; member++) {
            if (member > 0) start(member - 1);
            members.get(member).close();
            putAndAwaitEvents(lease);
        }

        int before = renewals.get();
        await("another renewal", () -> renewals.get() > before);
        assertEquals(
                lease,
                retry(() -> jetcd.getKVClient().get(KEY)).getKvs().getFirst().getLease());
    }

    /** jetcd gives up if the first response takes five seconds. Only then does the application ask again. */
    private void keepAlive(long lease) {
        var observer = Observers.<LeaseKeepAliveResponse>builder()
                .onNext(response -> renewals.incrementAndGet())
                .onCompleted(() -> {
                    if (!closing && renewals.get() == 0) Thread.startVirtualThread(() -> keepAlive(lease));
                });
        jetcd.getLeaseClient().keepAlive(lease, observer.build());
    }

    /**
     * jetcd resumes a watch by itself, unless the connection breaks while it sends. The application then watches again.
     */
    private void watch() {
        var option =
                WatchOption.builder().withRevision(2 + watchedRevisions.size()).build();
        Consumer<WatchResponse> onEvents = response -> response.getEvents()
                .forEach(event -> watchedRevisions.add(event.getKeyValue().getModRevision()));
        jetcd.getWatchClient().watch(KEY, option, Watch.listener(onEvents, error -> {}, () -> {
            if (!closing) watch();
        }));
    }

    /** Asserts that the watch delivers each revision once and in order. Only this key is written. */
    private void putAndAwaitEvents(long lease) {
        var option = PutOption.builder().withLeaseId(lease).build();
        long revision = retry(() -> jetcd.getKVClient().put(KEY, KEY, option))
                .getHeader()
                .getRevision();
        await("the event of revision " + revision, () -> watchedRevisions.contains(revision));
        var seen = List.copyOf(watchedRevisions);
        assertEquals(LongStream.range(2, 2 + seen.size()).boxed().toList(), seen);
    }

    private Actd start(int member) throws Exception {
        var cluster = IntStream.range(0, SIZE)
                .mapToObj(each -> "m" + each + "=" + peerUrl(each))
                .collect(Collectors.joining(","));
        var name = "m" + member;
        var started = Actd.start(MemberFlags.of(name, dir.resolve(name), clientUrl(member), peerUrl(member), cluster));
        members.put(member, started);
        return started;
    }

    private String peerUrl(int member) {
        return "http://127.0.0.1:" + ports[member];
    }

    private String clientUrl(int member) {
        return "http://127.0.0.1:" + ports[SIZE + member];
    }

    private static <T> T retry(Supplier<CompletableFuture<T>> call) {
        return Polling.await("a response to jetcd", TIMEOUT, Duration.ofMillis(100), () -> call.get()
                .orTimeout(10, SECONDS)
                .handle((response, failure) -> Optional.ofNullable(response))
                .join());
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(
                what, TIMEOUT, Duration.ofMillis(20), () -> Optional.of(true).filter(any -> condition.getAsBoolean()));
    }
}
