package io.actd.requests;

import static io.actd.actors.cluster.TestCluster.await;
import static io.actd.actors.cluster.TestMember.awaitResult;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.api.MemberUpdateRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.operation.Operation.Priority;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The order of the steps, and the ways in which a call can end. The fixture checks that each way releases everything.
 */
class CallStepsTest extends ProcessorFixture {
    private static final Function<ResponseBody, Message> FAILING_ENCODER = body -> {
        throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
    };

    /** Removes one fault after the other. */
    @Test
    void faultForEveryStep_earliestStepRejects() {
        start(config -> config.serverVersion("3.7.0"));
        enableAuth();
        var put = put("").setLease(4711);
        var request = new Request(put);
        request.apiVersion = "\u00ff";
        request.token = "stranger";
        request.putMetadata = new PutMetadata(null, "true");
        request.encoder = FAILING_ENCODER;
        admission = call -> {
            throw RpcException.invalid("not " + call.userName());
        };
        var allMemory = fillMemory();
        var freeLog = fillLog();

        assertFails(EtcdError.INVALID_CLIENT_API_VERSION, request.send()); // accept
        request.apiVersion = null;
        assertFails(EtcdError.TOO_MANY_REQUESTS, request.send()); // reserve memory
        assertNull(begun.getLast().userName(), "the token is not verified yet");
        allMemory.close();
        assertEquals("not stranger", failureOf(request.send()).message()); // verify token, admit
        admission = call -> null;
        assertFails(EtcdError.KEY_NOT_PROVIDED, request.send()); // validate
        put.setKey(bytes("k"));
        assertFails(EtcdError.PERMISSION_DENIED, request.send()); // authorize
        request.token = "root";
        assertFails(EtcdError.NOT_CAPABLE, request.send()); // await feature
        request.putMetadata = PutMetadata.NONE;
        var queued = request.send();
        await("it is queued", () -> processor.scheduler().waiting(Priority.NORMAL) == 1); // schedule
        freeLog.run();
        assertFails(EtcdError.LEASE_NOT_FOUND, queued); // execute
        put.clearLease();
        assertFails(EtcdError.RESPONSE_DROPPED, request.send()); // respond
        assertEquals(1, writes());
    }

    @Test
    void malformedMetadata_failsACallThatListenersSee() {
        start();
        var request = new Request(put("k"));
        request.putMetadata = new PutMetadata("soon", null);
        assertFails(EtcdError.INVALID_TTL, request.send());
        assertEquals(1, begun.size());
        assertEquals(0, writes());
    }

    @Test
    void noMemory_onlyStatusIsServed() {
        start();
        var allMemory = fillMemory();
        assertEquals(RpcException.noMemory().status(), failureOf(send(get("k"))));
        assertEquals(member.memberId(), ((StatusResponse) call(StatusRequest.newBuilder())).getLeader());
        allMemory.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void listenerDelaysTheCall_requestHoldsItsMemoryUntilTheDecision(boolean admits) {
        start();
        var decision = new CompletableFuture<Void>();
        admission = call -> decision;
        var response = send(put("k"));
        assertEquals(0, writes());
        assertEquals(Call.CALL_BYTES + put("k").build().getSerializedSize(), usedBytes(Budget.REQUESTS));
        if (admits) {
            decision.complete(null);
            awaitResult(response);
        } else {
            decision.completeExceptionally(new RpcException(EtcdError.TOO_MANY_REQUESTS));
            assertFails(EtcdError.TOO_MANY_REQUESTS, response);
        }
        assertEquals(admits ? 1 : 0, writes());
    }

    @Test
    void stepThrowsAnError_callFailsAsInternal() {
        start();
        admission = call -> {
            throw new StackOverflowError("a detail that the client must not see");
        };
        assertEquals(GrpcStatus.internal("actd: internal error: StackOverflowError"), failureOf(send(put("k"))));
    }

    @Test
    void cancelledWhileQueued_isNotExecuted() {
        start();
        var freeLog = fillLog();
        var request = new Request(put("k"));
        var response = request.send();
        request.cancel();
        freeLog.run();
        assertEquals(GrpcStatus.CONTEXT_CANCELED, failureOf(response));
        assertEquals(0, writes());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void callerGivesUpBeforeTheProposal_noCommandEntersTheLog(boolean cancels) {
        start();
        long index = member.state().appliedIndex();
        var update = MemberUpdateRequest.newBuilder().setID(1).addPeerURLs("http://localhost:1");
        for (var write :
                List.<Message.Builder>of(put("k", 1), UnlockRequest.newBuilder().setKey(bytes("k")), update)) {
            var decision = new CompletableFuture<Void>();
            admission = call -> decision;
            var request = new Request(write);
            var response = request.send();

            if (cancels) request.halfClose();
            else passDeadlines();
            decision.complete(null);

            assertEquals(
                    cancels ? GrpcStatus.CONTEXT_CANCELED : GrpcStatus.of(EtcdError.DEADLINE_EXCEEDED),
                    failureOf(response));
        }
        assertEquals(index, member.state().appliedIndex());
    }

    @Test
    void cancelledAfterItsProposal_holdsItsMemoryUntilItIsApplied() {
        start();
        pauseWal();
        var request = new Request(put("k"));
        request.send();
        awaitAppended();

        request.cancel();
        assertTrue(usedBytes(Budget.REQUESTS) > LARGE_BYTES);
        resumeWal();
        assertEquals(1, writes());
    }

    @Test
    void deadlinePassesWhileQueued_isRejectedWithARetryHint() {
        start();
        var freeLog = fillLog();
        var response = send(put("k"));
        passDeadlines();
        assertFails(EtcdError.TOO_MANY_REQUESTS, response);
        assertTrue(failureOf(response).retryAfterMillis() > 0);
        freeLog.run();
        assertEquals(0, writes());
    }

    @Test
    void deadlinePassesAfterTheProposal_failsAlthoughItIsApplied() {
        start();
        pauseWal();
        var response = send(put("k"));
        awaitAppended();

        passDeadlines();
        resumeWal();
        assertFails(EtcdError.DEADLINE_EXCEEDED, response);
        assertEquals(1, writes());
    }

    @Test
    void deadlineTimerEndsADelayedCall_laterStepsDoNotRun() {
        start();
        var decision = new CompletableFuture<Void>();
        admission = call -> decision;
        var request = new Request(put("k"));
        var caller = request.caller(Duration.ofMillis(1));
        assertFails(
                EtcdError.DEADLINE_EXCEEDED,
                processor.serveUntilDeadline(RpcMethods.PUT, put("k").build(), caller, request.encoder));
        assertTrue(usedBytes(Budget.REQUESTS) > LARGE_BYTES, "the waiting step still refers to the request");
        decision.complete(null);
        await("the steps end", () -> usedBytes(Budget.REQUESTS) == 0);
        assertEquals(0, writes());
    }

    @Test
    void smallResponse_isEncodedOnItsEventLoop() throws InterruptedException {
        start();
        var eventLoop = new LinkedBlockingQueue<Runnable>();
        var request = new Request(put("k"));
        request.eventLoop = eventLoop::add;
        var encodedOn =
                processor.serve(RpcMethods.PUT, put("k").build(), request.caller(), body -> Thread.currentThread());
        eventLoop.poll(1, TimeUnit.MINUTES).run();
        assertEquals(Thread.currentThread(), encodedOn.resultNow());
    }

    @Test
    void largeResponse_avoidsTheEventLoopAndHoldsMemoryUntilItIsClosed() {
        start();
        call(put("k"));
        var request = new Request(get("k"));
        request.eventLoop = task -> fail("a large response would delay other connections");
        var read = get("k").setSerializable(true).build(); // a linearizable one would continue on the loop
        var body = awaitResult(processor.serve(RpcMethods.RANGE, read, request.caller(), same -> same));
        assertEquals(0, usedBytes(Budget.REQUESTS));
        assertEquals(body.sizeBytes(), usedBytes(Budget.REPLIES));
        body.close();
    }

    @Test
    void responseOfAReadCannotBeEncoded_keepsTheErrorAndClosesTheBody() {
        start();
        call(put("k"));
        var reachable = new CompletableFuture<ResponseBody>();
        var request = new Request(get("k"));
        request.encoder = body -> {
            reachable.complete(body);
            return FAILING_ENCODER.apply(body);
        };
        assertFails(EtcdError.TOO_MANY_REQUESTS, request.send());
        await("it is closed without the garbage collector", () -> usedBytes(Budget.REPLIES) == 0);
        assertTrue(reachable.resultNow().sizeBytes() > LARGE_BYTES);
    }

    @Test
    void nestedCallFails_onlyTheClientsCallIsObserved() { // spec E0.6
        start();
        var lock = send(LockRequest.newBuilder().setName(bytes("lock")).setLease(4711));
        assertEquals(
                new GrpcStatus(GrpcStatus.UNKNOWN, EtcdError.LEASE_NOT_FOUND.text(), 0, "", EtcdError.LEASE_NOT_FOUND),
                failureOf(lock));
        assertEquals(1, begun.size());
    }

    @Test
    void requestOfAStream_isValidatedAndAuthorized() {
        start();
        call(put("k"));
        enableAuth();
        assertFails(EtcdError.KEY_NOT_PROVIDED, streamAs("writer", get("")));
        assertFails(EtcdError.PERMISSION_DENIED, streamAs("writer", get("k")));
        assertTrue(awaitResult(streamAs("root", get("k"))) > LARGE_BYTES);
    }

    /** Calls RangeStream, and returns the bytes of all responses. */
    private CompletableFuture<Integer> streamAs(String user, RangeRequest.Builder range) {
        var request = new Request(range);
        request.token = user;
        return processor
                .serve(RpcMethods.RANGE_STREAM, Source.single(range.build()), request.caller())
                .runFold(0, (sum, body) -> sum + body.sizeBytes(), processor.system())
                .whenComplete((sum, failure) -> request.cancel())
                .toCompletableFuture();
    }

    private static RangeRequest.Builder get(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key));
    }
}
