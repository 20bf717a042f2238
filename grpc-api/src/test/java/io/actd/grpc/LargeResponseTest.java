package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Responses that are read from the store while they are sent, and the limits on their memory. */
class LargeResponseTest {
    private static final int KEYS = 10;
    private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(200_000));
    private static final RangeRequest ALL =
            RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build();
    private static final DeleteRangeRequest DELETE_ALL = DeleteRangeRequest.newBuilder()
            .setKey(ALL.getKey())
            .setRangeEnd(ALL.getRangeEnd())
            .setPrevKv(true)
            .build();
    private static final String TOO_MANY_REQUESTS = "UNKNOWN etcdserver: too many requests";

    private TestServer server;
    private TestCalls calls;

    @BeforeEach
    void fill(@TempDir Path dir) throws Exception {
        server = TestServer.start(
                dir,
                TestApiConfig.defaults("3.6.0"),
                ApiMetrics.NONE,
                2L << 30,
                api -> api,
                null,
                "actd.scheduler.memory-timeout = 1 ms",
                MemoryBudgets.ofHeap(128 << 20));
        calls = new TestCalls(server);
        for (int i = 0; i < KEYS; i++) {
            calls.put(PutRequest.newBuilder()
                    .setKey(bytes("k" + i))
                    .setValue(VALUE)
                    .build());
        }
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    @Test
    void txnWithManyRanges_getsAllItsResponses() {
        var counts = TxnRequest.newBuilder();
        for (int i = 0; i < 100; i++) {
            counts.addSuccessBuilder().setRequestRange(ALL.toBuilder().setCountOnly(true));
        }
        var txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().setRequestTxn(counts);
        txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(bytes("k0"));
        txn.addSuccessBuilder().setRequestTxn(counts);
        var response = calls.txn(txn.build());
        for (int i = 0; i < 100; i++) {
            var before = response.getResponses(0).getResponseTxn().getResponses(i);
            var after = response.getResponses(2).getResponseTxn().getResponses(i);
            assertEquals(KEYS, before.getResponseRange().getCount());
            assertEquals(KEYS - 1, after.getResponseRange().getCount());
        }
    }

    /** Leaves so many bytes of a share free. */
    private void exhaust(MemoryBudgets.Budget budget, long freeBytes) {
        var share = server.member().memory().of(budget);
        share.acquire(share.limitBytes() - freeBytes);
    }

    @Test
    void writeTxnLargerThanTheFreeMemory_eachOperationSeesTheOnesBeforeIt() {
        var before = calls.range(ALL).getKvsList();
        exhaust(MemoryBudgets.Budget.REPLIES, 1_500_000);
        var range = RequestOp.newBuilder().setRequestRange(ALL);
        var response = calls.txn(TxnRequest.newBuilder()
                .addSuccess(range)
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(DELETE_ALL))
                .addSuccess(range)
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(bytes("other"))))
                .build());
        assertEquals(before, response.getResponses(0).getResponseRange().getKvsList());
        assertEquals(before, response.getResponses(1).getResponseDeleteRange().getPrevKvsList());
        assertEquals(0, response.getResponses(2).getResponseRange().getCount());
    }

    @Test
    void nestedTxnOverJson_isOneDocument() throws Exception {
        var all = "\"key\":\"aw==\",\"range_end\":\"bA==\"";
        var body =
                "{\"success\":[{\"request_txn\":{\"success\":[{\"request_range\":{%s,\"limit\":7}}]}},".formatted(all)
                        + "{\"request_delete_range\":{%s,\"prev_kv\":true}}]}".formatted(all);
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/kv/txn"))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var text = http.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body();
            var responses = Json.parse(text).get("responses");
            var range =
                    responses.get(0).get("response_txn").get("responses").get(0).get("response_range");
            assertEquals("[header, kvs, more, count]", Json.fieldNames(range).toString());
            assertEquals(7, range.get("kvs").size());
            var deleted = responses.get(1).get("response_delete_range").get("prev_kvs");
            assertEquals(KEYS, deleted.size());
            assertEquals(
                    Base64.getEncoder().encodeToString(VALUE.toByteArray()),
                    deleted.get(9).get("value").asText());
        }
    }

    @Test
    void noMemoryForTheResponse_errorSaysThatTheWriteWasApplied() {
        exhaust(MemoryBudgets.Budget.REPLIES, 100_000);
        assertEquals(
                "RESOURCE_EXHAUSTED etcdserver: the write was applied, but its response could not be sent",
                TestServer.errorOf(() -> calls.delete(DELETE_ALL)));
        assertEquals(0, calls.range(ALL).getCount());
    }

    @Test
    void noMemoryForResponses_smallWriteResponseIsStillSent() {
        calls.put("small", "old");
        exhaust(MemoryBudgets.Budget.REPLIES, 0);
        var put = PutRequest.newBuilder().setKey(bytes("small")).setPrevKv(true);
        assertEquals(bytes("old"), calls.put(put.build()).getPrevKv().getValue());
    }

    @Test
    void noMemoryForARead_tooManyRequests() {
        exhaust(MemoryBudgets.Budget.REPLIES, 100_000);
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < KEYS; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder().setKey(bytes("k" + i))));
        }
        assertEquals(TOO_MANY_REQUESTS, TestServer.errorOf(() -> calls.txn(txn.build())));
        var stream = TestServer.unary("etcdserverpb.KV/RangeStream", ALL, RangeStreamResponse.getDefaultInstance());
        assertEquals(TOO_MANY_REQUESTS, TestServer.errorOf(() -> ClientCalls.blockingServerStreamingCall(
                        server.channel(), stream, CallOptions.DEFAULT, ALL)
                .next()));
    }

    @Test
    void callBudgetExhausted_rejectsRequestsButServesStatus() {
        exhaust(MemoryBudgets.Budget.REQUESTS, 10_000);
        assertEquals(0, calls.get("short").getCount());
        assertEquals(TOO_MANY_REQUESTS, TestServer.errorOf(() -> calls.get("long".repeat(30_000))));
        server.member().memory().of(MemoryBudgets.Budget.REQUESTS).acquire(1 << 30);
        var request = StatusRequest.getDefaultInstance();
        var status = TestServer.unary("etcdserverpb.Maintenance/Status", request, StatusResponse.getDefaultInstance());
        assertEquals(
                TestServer.MEMBER_ID,
                ClientCalls.blockingUnaryCall(server.channel(), status, CallOptions.DEFAULT, request)
                        .getLeader());
    }
}
