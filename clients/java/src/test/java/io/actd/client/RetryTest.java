package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.ErrorClassifier.Action;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Pushback;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.StatusResponse;
import io.actd.testkit.Polling;
import io.actd.testkit.TcpProxy;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Uses a scripted server, because a real cluster cannot be made to fail each attempt of a write in a chosen way. */
@Timeout(60)
class RetryTest {
    private static final long REVISION = 7;
    private static final Status LOST = status(EtcdError.TIMEOUT);

    private final Queue<Status> putErrors = new ConcurrentLinkedQueue<>();
    private final Queue<Status> loginErrors = new ConcurrentLinkedQueue<>();
    private final Queue<Status> probeErrors = new ConcurrentLinkedQueue<>();
    private final Queue<Status> revokeErrors = new ConcurrentLinkedQueue<>();
    private final List<String> revokeIds = new CopyOnWriteArrayList<>();
    private volatile CompletableFuture<?> mayRespond = CompletableFuture.completedFuture(null);
    private volatile String hint = "";
    private volatile Deadline revokeDeadline;
    private Server server;
    private Store client;

    private static Status status(EtcdError error) {
        return Status.fromCodeValue(error.code()).withDescription(error.text());
    }

    private Metadata trailers() {
        var trailers = new Metadata();
        if (!hint.isEmpty()) trailers.put(Metadata.Key.of(Pushback.TRAILER, Metadata.ASCII_STRING_MARSHALLER), hint);
        return trailers;
    }

    /** A method that fails with each of the errors in turn, and then succeeds. */
    private <Q, A> ServerServiceDefinition scripted(MethodDescriptor<Q, A> method, Queue<Status> errors, A success) {
        return ServerServiceDefinition.builder(method.getServiceName())
                .addMethod(
                        method,
                        ServerCalls.asyncUnaryCall((request, response) -> mayRespond.thenRun(() -> {
                            var error = errors.poll();
                            if (error != null) {
                                response.onError(error.asException(trailers()));
                            } else {
                                response.onNext(success);
                                response.onCompleted();
                            }
                        })))
                .build();
    }

    private final class RevokeIdRecorder implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            revokeDeadline = Context.current().getDeadline();
            revokeIds.add(headers.get(Metadata.Key.of(RequestId.HEADER, Metadata.ASCII_STRING_MARSHALLER)));
            return next.startCall(call, headers);
        }
    }

    @BeforeEach
    void start() throws Exception {
        var put = PutResponse.newBuilder().setHeader(ResponseHeader.newBuilder().setRevision(REVISION));
        var login = AuthenticateResponse.newBuilder().setToken("token");
        var status = StatusResponse.newBuilder().setStorageVersion(RequestId.SUPPORTED_SUFFIX);
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .flowControlWindow(1 << 30) // lets a client fill its send buffer
                .addService(scripted(KVGrpc.getPutMethod(), putErrors, put.build()))
                .addService(scripted(AuthGrpc.getAuthenticateMethod(), loginErrors, login.build()))
                .addService(scripted(MaintenanceGrpc.getStatusMethod(), probeErrors, status.build()))
                .addService(ServerInterceptors.intercept(
                        scripted(
                                LeaseGrpc.getLeaseRevokeMethod(),
                                revokeErrors,
                                LeaseRevokeResponse.getDefaultInstance()),
                        new RevokeIdRecorder()))
                .build()
                .start();
        client = Store.connect(Settings.of("http://127.0.0.1:" + server.getPort())
                .withLogin("user", "password")
                .withTimeout(Duration.ofSeconds(20)));
    }

    @AfterEach
    void stop() {
        client.close();
        server.shutdownNow();
    }

    @Test
    void transportFailure_leavesOutcomeUnknown() {
        var closed = Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());
        var reset = Status.RESOURCE_EXHAUSTED.withDescription(
                "RST_STREAM closed stream. HTTP/2 error code: ENHANCE_YOUR_CALM (Bandwidth exhausted)");
        assertEquals(Action.OUTCOME_UNKNOWN, ErrorClassifier.classify(closed));
        assertEquals(Action.OUTCOME_UNKNOWN, ErrorClassifier.classify(reset));
    }

    @Test
    void tooManyRequestsOrErrorWithHint_isRetried() {
        putErrors.add(status(EtcdError.TOO_MANY_REQUESTS));
        assertEquals(REVISION, client.put("a", ""));
        hint = "30";
        putErrors.add(Status.RESOURCE_EXHAUSTED.withDescription("actd: rate limit exceeded"));
        assertEquals(REVISION, client.put("a", ""));
    }

    @Test
    void hintBeyondTheDeadline_failsAsNotWrittenWithoutAnotherAttempt() {
        hint = "60000";
        Timeouts.assertUnavailable("too many requests", client.settings(), hurried -> {
            putErrors.add(status(EtcdError.TOO_MANY_REQUESTS));
            hurried.put("a", "");
        });
    }

    @Test
    void negativeHint_forbidsARetry() {
        hint = "-1";
        putErrors.add(status(EtcdError.TOO_MANY_REQUESTS));
        assertThrows(StoreException.class, () -> client.put("a", ""));
    }

    @Test
    void delaysAfterAHint_areSpreadBetweenItAndTheDeadline() {
        var random = new Random(1);
        var millis = IntStream.range(0, 1000)
                .mapToLong(retries -> new Pushback(400)
                                .delayNanos(retries, 1_000_000_000, random)
                                .orElseThrow()
                        / 1_000_000)
                .summaryStatistics();
        assertTrue(
                millis.getMin() >= 400 && millis.getMin() < 450 && millis.getMax() > 850 && millis.getMax() < 900,
                millis::toString);
    }

    @Test
    void membershipChangeInUnhealthyCluster_isRetried() {
        assertEquals(Action.FAIL_OVER, ErrorClassifier.classify(status(EtcdError.UNHEALTHY)));
    }

    @Test
    void rejectionByOneMemberAfterLostResponse_isRetried() {
        Collections.addAll(
                putErrors,
                LOST,
                status(EtcdError.REQUEST_TOO_LARGE),
                status(EtcdError.TOO_MANY_OPS),
                Status.RESOURCE_EXHAUSTED.withDescription("grpc: received message larger than max"));
        assertEquals(REVISION, client.put("a", ""));
    }

    /** Runs a test with a client of two endpoints, after the current one has stopped responding. */
    private void withUnresponsiveEndpoint(Consumer<Store> test) throws IOException {
        var url = "http://127.0.0.1:" + server.getPort();
        try (var first = new TcpProxy(url);
                var second = new TcpProxy(url);
                var hedging = Store.connect(Settings.of(first.url(), second.url())
                        .withTimeout(Duration.ofSeconds(10)) // ends before a failed keep-alive closes the connection
                        .withHedgeDelay(Duration.ofMillis(200)))) {
            hedging.put("connects", "");
            (hedging.calls().endpoints().current().url.equals(first.url()) ? first : second).pause();
            test.accept(hedging);
        }
    }

    @Test
    void hedgeFailsWhileFirstAttemptHangs_isRetried() throws IOException {
        withUnresponsiveEndpoint(hedging -> {
            Collections.addAll(putErrors, status(EtcdError.NO_LEADER), LOST);
            assertEquals(REVISION, hedging.put("a", ""));
        });
    }

    @Test
    void slowHedgeSucceeds_laterCallsStartAtItsEndpoint() throws IOException {
        withUnresponsiveEndpoint(hedging -> {
            var endpoints = hedging.calls().endpoints();
            var unresponsive = endpoints.current();
            mayRespond = new CompletableFuture<>();
            var put = hedging.async().put("a", "").toCompletableFuture();
            Polling.await("the hedge is overdue", Duration.ofSeconds(10), () -> Optional.of(unresponsive)
                    .filter(endpoint -> mayRespond.getNumberOfDependents() > 0 && endpoints.current() == endpoint));
            mayRespond.complete(null);
            assertEquals(REVISION, put.join());
            assertNotSame(unresponsive, endpoints.current());
        });
    }

    @Test
    void request_tellsTheServerItsDeadline() {
        client.revokeLease(1);
        assertTrue(revokeDeadline.isBefore(Deadline.after(21, TimeUnit.SECONDS)));
    }

    @Test
    void revokeAfterLostResponse_isRetriedWithTheSameId() {
        revokeErrors.add(LOST);
        client.revokeLease(1);
        assertNotNull(revokeIds.getFirst());
        assertEquals(Collections.nCopies(2, revokeIds.getFirst()), revokeIds);
    }

    @Test
    void rejectionOfOnlyAttempt_isDefinite() {
        putErrors.add(status(EtcdError.REQUEST_TOO_LARGE));
        var failure = assertThrows(StoreException.class, () -> client.put("a", ""));
        assertEquals(StoreException.class, failure.getClass());
    }

    @Test
    void idempotentWriteRejectedAfterLostResponse_leavesOutcomeUnknown() {
        Collections.addAll(putErrors, LOST, status(EtcdError.NO_SPACE));
        var put = startIdempotentPut(client, Duration.ofMinutes(1));
        var failure = assertThrows(OutcomeUnknownException.class, () -> Store.await(put));
        assertEquals(EtcdError.NO_SPACE.text(), failure.getMessage());
    }

    @Test
    void hedgeOfIdempotentWriteIsRejected_isRetried() throws IOException {
        withUnresponsiveEndpoint(hedging -> {
            putErrors.add(status(EtcdError.NO_SPACE));
            var put = startIdempotentPut(hedging, Duration.ofMinutes(1));
            assertEquals(REVISION, Store.await(put).getRevision());
        });
    }

    @Test
    void loginFailsAfterLostResponseOfIdempotentWrite_isRetried() {
        client.put("logs in", "");
        Collections.addAll(putErrors, LOST, status(EtcdError.INVALID_AUTH_TOKEN));
        loginErrors.add(status(EtcdError.AUTH_FAILED));
        var put = startIdempotentPut(client, Duration.ofMinutes(1));
        assertEquals(REVISION, Store.await(put).getRevision());
    }

    @Test
    void keptErrorAfterLostResponse_isDefinite() {
        Collections.addAll(putErrors, LOST, status(EtcdError.LEASE_NOT_FOUND));
        assertThrows(LeaseNotFoundException.class, () -> client.put("a", ""));
    }

    @ParameterizedTest
    @EnumSource(names = {"RESULT_UNAVAILABLE", "REQUEST_ID_TOO_OLD"})
    void resultNoLongerKept_failsWithoutAnotherAttempt(EtcdError error) {
        var rejection = status(error).augmentDescription("the cluster's time is " + System.currentTimeMillis());
        Collections.addAll(putErrors, LOST, rejection);
        var failure = assertThrows(OutcomeUnknownException.class, () -> client.put("a", ""));
        assertEquals(rejection.getDescription(), failure.getMessage());
    }

    @Test
    void loginFailsAfterLostResponse_isRetried() {
        client.put("logs in", "");
        Collections.addAll(putErrors, LOST, status(EtcdError.INVALID_AUTH_TOKEN));
        loginErrors.add(status(EtcdError.AUTH_FAILED));
        assertEquals(REVISION, client.put("a", ""));
        assertEquals(List.of(), List.copyOf(loginErrors));
    }

    @Test
    void loginTimesOut_callWithTimeLeftLogsInAgain() {
        mayRespond = new CompletableFuture<>();
        var calls = client.calls();
        var put = startIdempotentPut(client, Duration.ofMinutes(1));
        var login = calls.authToken().current();
        calls.tick(System.nanoTime() + client.settings().timeout().toNanos());
        assertThrows(StoreUnavailableException.class, () -> Store.await(login));
        mayRespond.complete(null);
        assertEquals(REVISION, Store.await(put).getRevision());
    }

    @Test
    void deadlinePassesWhileAttemptStarts_callEnds() throws Exception {
        client.put("logs in", "");
        mayRespond = new CompletableFuture<>();
        var timeout = Duration.ofHours(1);
        var timer = Thread.ofPlatform().start(() -> {
            while (!Thread.interrupted()) client.calls().tick(System.nanoTime() + timeout.toNanos());
        });
        try {
            for (int i = 0; i < 300; i++) {
                var put = startIdempotentPut(client, timeout);
                assertThrows(ExecutionException.class, () -> put.get(30, TimeUnit.SECONDS), "call " + i);
            }
        } finally {
            timer.interrupt();
            timer.join();
        }
    }

    @Test
    void writeTimesOutBehindAFullSendBuffer_leavesOutcomeUnknown() throws IOException {
        var timeout = Duration.ofHours(1);
        try (var proxy = new TcpProxy("http://127.0.0.1:" + server.getPort());
                var stalled = Store.connect(Settings.of(proxy.url()).withTimeout(timeout))) {
            stalled.put("connects", "");
            proxy.pause();
            var value = "v".repeat(32 * 1024);
            var puts = IntStream.range(0, 1000)
                    .mapToObj(i -> stalled.async().put("a", value).toCompletableFuture())
                    .toList();
            stalled.calls().tick(System.nanoTime() + timeout.toNanos());
            for (var put : puts) assertThrows(OutcomeUnknownException.class, () -> Store.await(put));
        }
    }

    private static CompletableFuture<ResponseHeader> startIdempotentPut(Store store, Duration timeout) {
        var calls = store.calls();
        var put = PutRequest.getDefaultInstance();
        return calls.call(KVGrpc.getPutMethod(), put, PutResponse::getHeader, Call.Idempotency.IDEMPOTENT, timeout);
    }

    @Test
    void putWithTtlBeforeClusterIsCapable_asksAgain() {
        var put = Op.put("a", "").withTtl(Duration.ofMinutes(1));
        probeErrors.addAll(Collections.nCopies(3, status(EtcdError.NOT_CAPABLE)));
        assertEquals(REVISION, client.put(put).revision());
        assertEquals(List.of(), List.copyOf(probeErrors));
    }

    @Test
    void putWithTtlAwaitsProbe_isInterceptedOnCallingThreadAndCanBeCancelled() {
        mayRespond = new CompletableFuture<>();
        var caller = Thread.currentThread();
        var events = new CopyOnWriteArrayList<String>();
        CallInterceptor interceptor = (method, headers) -> {
            if (!method.endsWith("/Put")) return (status, elapsed) -> {};
            events.add(Thread.currentThread().getName());
            return (status, elapsed) -> events.add(status);
        };
        try (var traced = Store.connect(client.settings().withInterceptor(interceptor))) {
            caller.interrupt();
            assertThrows(StoreException.class, () -> traced.put(Op.put("a", "").withTtl(Duration.ofMinutes(1))));
            Thread.interrupted();
            assertEquals(List.of(caller.getName(), "CANCELLED"), events);
        }
    }

    @Test
    void clusterNamesALaterTimeForIds_newIdsKeepItUntilTheNextRejection() {
        long now = System.currentTimeMillis();
        long usable = now + Duration.ofHours(2).toMillis();
        rejectOnce(EtcdError.REQUEST_ID_TOO_OLD, new RequestId.ClusterTime(now, usable));
        assertEquals(usable, RequestId.parse(client.calls().requestIds().next()).unixMillis());
        rejectOnce(EtcdError.REQUEST_ID_IN_FUTURE, new RequestId.ClusterTime(now, now));
        assertTrue(RequestId.parse(client.calls().requestIds().next()).unixMillis() < usable);
    }

    private void rejectOnce(EtcdError error, RequestId.ClusterTime time) {
        putErrors.add(status(error).withDescription(error.text() + ": " + time));
        assertEquals(REVISION, client.put("a", ""));
    }
}
