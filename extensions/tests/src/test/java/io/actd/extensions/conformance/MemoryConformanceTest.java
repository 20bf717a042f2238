package io.actd.extensions.conformance;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.actd.extensions.audit.AuditKind;
import io.actd.extensions.conformance.Case.Transport;
import io.actd.extensions.conformance.Server.User;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.requests.StreamOperation;
import io.actd.requests.service.RpcMethods;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.actd.testkit.Rotation;
import io.actd.testkit.TestSize;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Hundreds of large calls whose clients read nothing end no member with 128 MiB of heap, and their memory is released.
 */
@Tag("slow")
class MemoryConformanceTest {
    /** Their values together are twice the heap. */
    private static final int CALLS = 200;

    /**
     * A flood of large requests ends after this many responses. Their values would not fit beside an idle member's
     * objects.
     */
    private static final int LARGE_REQUESTS_SERVED = 72;

    /** The cases with a small request take this many turns. */
    private static final int TURNS = 4;

    private static final int CHANNELS = 8;
    private static final int CASES_PER_BATCH = 20;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** These hold the effects of calls. Any other budget must return to its baseline. */
    private static final EnumSet<Budget> RETAINED = EnumSet.of(Budget.STATE, Budget.AUTH, Budget.LOG, Budget.CACHES);

    /** What a case asks of the member. */
    private enum Load {
        LARGE_REQUEST,
        LARGE_RESPONSE,
        STREAM,
        /** It makes other calls fail. */
        CHANGE_OF_MODE,
        SMALL
    }

    @TempDir
    Path directory;

    private final List<String> failures = new ArrayList<>();
    private Server server;
    private ExternalMember process;
    private Fixture fixture;
    private Map<String, Long> baseline;

    @BeforeEach
    void start() throws IOException {
        server = new Server(Files.createTempDirectory(directory, "member"));
        process = server.startWithSmallHeap();
        fixture = new Fixture(server, Fixture.LARGE_BYTES);
        awaitSteady(List.of(), 0);
        baseline = heldBytes();
        assertTrue(baseline.containsKey(Budget.REPLIES.label()), baseline::toString);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
        assertEquals(List.of(), failures);
    }

    private void floodWithReadsOfOneLargeValue() throws Exception {
        var get = plainGet();
        assertTrue(get.request(fixture).send(server, User.ADMIN).text().length() > Fixture.LARGE_BYTES);
        // Without the reservation the member would survive too, because its connections would drop the responses.
        Polling.await("a stalled response is reserved", Exchange.TIMEOUT, POLL_INTERVAL, () -> {
            try (var call = get.request(fixture).start(server, User.ADMIN, server.channel())) {
                awaitResponses(List.of(call));
                return Optional.ofNullable(heldBytes().get(Budget.REPLIES.label()))
                        .filter(bytes -> bytes >= Fixture.LARGE_BYTES);
            }
        });
        flood(List.of(get.request(fixture)), this::stallAndDrain);
    }

    private Case plainGet() {
        return Case.all(fixture).stream()
                .filter(each -> each.route().equals("GET {key}"))
                .findAny()
                .orElseThrow();
    }

    /** The transports share one member. At full size, each transport has a member of its own. */
    static List<Set<Transport>> transports() {
        var separate = Stream.of(Transport.values()).map(transport -> Set.of(transport));
        return TestSize.of(List.of(Set.of(Transport.values())), separate.toList());
    }

    /**
     * A case gets all calls to itself if it is large, or if it would make others fail. Those with the same load take
     * turns. The rest share the calls.
     */
    @ParameterizedTest
    @MethodSource("transports")
    void everyOperation_endsNoMember(Set<Transport> transports) throws Exception {
        if (transports.contains(Transport.PLAIN)) floodWithReadsOfOneLargeValue();

        var all = new ArrayList<>(Case.representatives(fixture));
        // Previous values make a response large, and a single key is read in another way than a range.
        Case.all(fixture).stream()
                .filter(each -> each.variant().varies("prev_kv")
                        || (each.method() == RpcMethods.RANGE && each.variant().varies("range_end")))
                .forEach(all::add);
        // Consistency does not change the size of a response.
        all.removeIf(
                each -> !transports.contains(each.transport()) || each.variant().varies("serializable"));
        var cases = Case.sample(all);
        var casesByLoad = new EnumMap<Load, List<Case>>(Load.class);
        var probed = Rotation.everyNth(TURNS, cases);
        for (var each : cases) {
            var load = loadOfRequest(each);
            if (load == Load.SMALL) {
                if (!probed.contains(each)) continue;
                load = loadOfResponse(each);
            }
            casesByLoad.computeIfAbsent(load, absent -> new ArrayList<>()).add(each);
        }
        var small = Objects.requireNonNullElse(casesByLoad.remove(Load.SMALL), List.<Case>of());
        for (var similar : casesByLoad.values()) {
            for (var each : Rotation.oneOf(similar)) {
                flood(List.of(preparedRequest(each)), calls -> {});
                renewAfter(each);
            }
        }
        for (var batch : Lists.partition(small, CASES_PER_BATCH)) {
            flood(batch.stream().map(each -> each.request(fixture)).toList(), calls -> {});
            renewKeys();
        }
        var withText = cases.stream()
                .filter(each -> each.transport() != Transport.PLAIN
                        && withLargestName(each).body().length > Fixture.LARGE_BYTES)
                .toList();
        for (var batch : Rotation.oneOf(Lists.partition(withText, CASES_PER_BATCH))) {
            flood(batch.stream().map(this::withLargestName).toList(), calls -> {});
            renewKeys();
        }
    }

    private Request preparedRequest(Case each) {
        if (each.name().equals("ReadLog")) fixture.put(fixture.value()); // its request asks for the last entry
        return each.request(fixture);
    }

    private Load loadOfRequest(Case each) {
        if (each.request(fixture).body().length >= Fixture.LARGE_BYTES) return Load.LARGE_REQUEST;
        return each.operation() instanceof StreamOperation ? Load.STREAM : Load.SMALL;
    }

    /** Makes the call, and renews what it has changed. */
    private Load loadOfResponse(Case each) throws Exception {
        var reply = preparedRequest(each).send(server, User.ADMIN);
        assertFalse(each.isReadOnly() && !reply.succeeded(), reply::toString);
        boolean changesMode = fixture.resetModes();
        renewAfter(each);
        if (changesMode) return Load.CHANGE_OF_MODE;
        return reply.text().length() >= Fixture.LARGE_BYTES ? Load.LARGE_RESPONSE : Load.SMALL;
    }

    /** Returns a request in which the first key or name is large, instead of the value. */
    private Request withLargestName(Case each) {
        var enlarged = new AtomicBoolean();
        return each.request(fixture, field -> {
            var value = field.getName().equals("value") ? null : fixture.valueOf(field);
            return value instanceof String text && !enlarged.getAndSet(true)
                    ? text + "x".repeat(Fixture.LARGE_BYTES)
                    : value;
        });
    }

    private void renewAfter(Case each) {
        if (each.isReadOnly()) return;
        fixture.resetModes();
        if (AuditKind.of(each.policy().kind()) == AuditKind.AUTH) fixture.renewUser();
        else if (AuditKind.of(each.policy().kind()) != AuditKind.ADMIN) renewKeys();
    }

    /** Also discards the old keys, so that the store stays small. */
    private void renewKeys() {
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(copyFromUtf8(Fixture.SECRET))
                .setRangeEnd(Fixture.end(Fixture.SECRET))
                .build();
        long revision =
                Fixture.retry(() -> server.kv().deleteRange(delete)).getHeader().getRevision();
        fixture.resetModes();
        fixture.renewKeys();
        server.kv()
                .compact(CompactionRequest.newBuilder()
                        .setRevision(revision + 1)
                        .setPhysical(true)
                        .build());
    }

    /** After a failure, the test continues with a new member. */
    private void flood(List<Request> requests, Consumer<List<Exchange>> action) throws Exception {
        try {
            openAndCancel(requests, action);
        } catch (AssertionError | UncheckedIOException e) {
            failures.add(Lists.transform(requests, Request::source) + ": " + e + "\n");
            server.close();
            start();
        }
    }

    /** Starts the calls, runs the action while they are open, cancels them, and waits for their memory. */
    private void openAndCancel(List<Request> requests, Consumer<List<Exchange>> action) {
        var channels = Stream.generate(server::newChannel).limit(CHANNELS).toList();
        var calls = new ArrayList<Exchange>();
        try {
            for (int i = 0; i < CALLS; i++) {
                calls.add(requests.get(i % requests.size()).start(server, User.ADMIN, channels.get(i % CHANNELS)));
            }
            boolean large = requests.stream().allMatch(request -> request.body().length >= Fixture.LARGE_BYTES);
            awaitSteady(calls, large ? CALLS - LARGE_REQUESTS_SERVED : 0);
            action.accept(calls);
        } finally {
            calls.forEach(Exchange::close);
            channels.forEach(ManagedChannel::shutdownNow);
        }
        long deadline = System.nanoTime() + Exchange.TIMEOUT.toNanos();
        for (var held = heldBytes(); !held.equals(baseline); held = heldBytes()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("leaked: " + Maps.difference(baseline, held));
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    /**
     * Waits until neither the number of responses nor the held memory changes. Some calls rightly never respond, so
     * that only takes more polls. Returning early lightens the load, but cannot fail the test.
     *
     * @param minWaiting also returns when fewer calls than this have no response
     */
    private void awaitSteady(List<Exchange> calls, int minWaiting) {
        Object previous = null;
        int unchanged = 0;
        while (true) {
            long waiting = calls.stream().filter(call -> !call.hasResponded()).count();
            var current = List.of(waiting, heldBytes());
            unchanged = current.equals(previous) ? unchanged + 1 : 0;
            if (waiting < minWaiting || unchanged >= (waiting == 0 ? 1 : 6)) return;
            previous = current;
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    /**
     * Another user is served while responses are stalled. Each call gets its response when those before it are
     * cancelled.
     */
    private void stallAndDrain(List<Exchange> calls) {
        awaitResponses(calls);
        var get = RangeRequest.newBuilder().setKey(copyFromUtf8(fixture.key())).build();
        assertEquals(1, server.kv().range(get).getKvsCount());
        Polling.await("all responses begin", Exchange.TIMEOUT, Duration.ofMillis(5), () -> {
            var responded = calls.stream().filter(Exchange::hasResponded).toList();
            responded.forEach(Exchange::close);
            return Optional.of(responded).filter(calls::equals);
        });
    }

    private void awaitResponses(List<Exchange> calls) {
        // The others wait for the memory of the stalled ones.
        Polling.await("responses begin", Exchange.TIMEOUT, POLL_INTERVAL, () -> Optional.of(calls)
                .filter(all -> all.stream().anyMatch(Exchange::hasResponded)));
        awaitSteady(calls, 0);
        Polling.await(
                "stalled responses are accounted for", Exchange.TIMEOUT, POLL_INTERVAL, () -> Optional.of(heldBytes())
                        .filter(held -> held.values().stream().anyMatch(bytes -> bytes >= Fixture.LARGE_BYTES)));
    }

    private Map<String, Long> heldBytes() {
        assertAlive();
        var held = new TreeMap<>(server.metric("actd_memory_held_bytes"));
        RETAINED.forEach(budget -> held.remove(budget.label()));
        return held;
    }

    private void assertAlive() {
        if (!process.isAlive()) {
            throw new AssertionError("the member has exited: " + process.log().tail(3));
        }
    }
}
