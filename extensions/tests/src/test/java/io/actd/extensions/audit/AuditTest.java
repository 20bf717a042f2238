package io.actd.extensions.audit;

import static io.actd.grpc.TestServer.await;
import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.actd.extensions.ExtensionServer;
import io.actd.grpc.Json;
import io.actd.grpc.TestServer;
import io.actd.grpc.config.ApiExtensions;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcMethod;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The records that the audit log writes for calls. */
class AuditTest {
    private static final String SECRET = "hunter2";

    @TempDir
    private Path dir;

    private final RecordingSink lines = new RecordingSink();

    private static final class RecordingSink implements AuditSink {
        private final ConcurrentLinkedQueue<String> all = new ConcurrentLinkedQueue<>();
        private volatile CompletableFuture<?> capacity = CompletableFuture.completedFuture(null);

        @Override
        public void write(byte[] line) {
            all.add(new String(line, StandardCharsets.UTF_8));
        }

        @Override
        public CompletableFuture<?> awaitCapacity() {
            return capacity;
        }

        JsonNode next() throws InterruptedException {
            await("a line", () -> !all.isEmpty());
            return Json.parse(all.remove());
        }
    }

    private TestServer start(Set<AuditKind> kinds, String... prefixes) throws Exception {
        var wanted = Stream.of(prefixes).map(ByteString::copyFromUtf8).toList();
        return ExtensionServer.start(dir, setup -> setup.addCallListener(auditLog(kinds, wanted)));
    }

    private TestServer start(CallListener... listeners) throws Exception {
        return ExtensionServer.start(dir, setup -> Stream.of(listeners).forEach(setup::addCallListener));
    }

    private AuditLog auditLog() {
        return auditLog(EnumSet.allOf(AuditKind.class), List.of());
    }

    private AuditLog auditLog(Set<AuditKind> kinds, List<ByteString> prefixes) {
        return new AuditLog(lines, "m1", kinds, prefixes, new LogReaders(lines, "m1", System::nanoTime));
    }

    private static CallListener observing(Supplier<CallListener.Observer> observer) {
        return new CallListener() {
            @Override
            public Observer onBegin(RpcMethod<?> method, CallContext call) {
                return observer.get();
            }
        };
    }

    private static void put(TestServer server, String key, String value) {
        var request = PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
        server.call("etcdserverpb.KV/Put", request.build(), PutResponse.getDefaultInstance());
    }

    private static RangeResponse get(TestServer server, String key, String end) {
        var request = RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
        return server.call("etcdserverpb.KV/Range", request.build(), RangeResponse.getDefaultInstance());
    }

    @Test
    void completedCall_recordsCallerRequestAndStatus() throws Exception {
        try (var server = start(EnumSet.allOf(AuditKind.class))) {
            put(server, "a \"key\"\n€", SECRET);
            var line = lines.next();
            assertEquals("m1", line.get("member").asText());
            assertEquals("/etcdserverpb.KV/Put", line.get("rpc").asText());
            assertEquals("{\"key\":\"a \\\"key\\\"\\n€\"}", line.get("request").toString());
            assertEquals("OK", line.get("code").asText());
            assertEquals(2, line.get("revision").asLong());
            assertTrue(line.get("address").asText().startsWith("127.0.0.1:"));
            assertTrue(line.get("us").asLong() >= 0);
            assertTrue(line.get("ts").asText().matches("20..-..-..T..:..:..\\....Z"), line.toString());
            TestServer.errorOf(() -> get(server, "", ""));
            var rejected = lines.next();
            assertEquals("InvalidArgument", rejected.get("code").asText());
            assertEquals(
                    "etcdserver: key is not provided", rejected.get("error").asText());
            var empty = RangeResponse.getDefaultInstance();
            TestServer.errorOf(() -> server.callWith(
                    "actd-request-id", "1-a", "etcdserverpb.KV/Range", RangeRequest.getDefaultInstance(), empty));
            assertEquals("1-a", lines.next().get("request_id").asText());
        }
    }

    @Test
    void putWithMetadata_recordsIt() throws Exception {
        try (var server = start(Set.of(AuditKind.WRITE))) {
            var put = PutRequest.newBuilder().setKey(bytes("a")).build();
            server.callWith("actd-ttl", "30", "etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
            assertEquals("30", lines.next().get("ttl").asText());
            server.callWith("actd-sequential", "true", "etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
            assertEquals("true", lines.next().get("sequential").asText());
        }
    }

    @Test
    void prefixFilter_recordsOnlyMatchingRequests() throws Exception {
        try (var server = start(Set.of(AuditKind.READ, AuditKind.WRITE), "/app/")) {
            put(server, "/other", "");
            get(server, "/app", "/app"); // empty range
            get(server, "/", "/b"); // covers the whole prefix
            put(server, "/app/a", "");
            var delete = DeleteRangeRequest.newBuilder().setKey(bytes("/app/a")).build();
            server.call("etcdserverpb.KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance());
            assertEquals(
                    "{\"key\":\"/\",\"range_end\":\"/b\"}",
                    lines.next().get("request").toString());
            assertEquals("/etcdserverpb.KV/Put", lines.next().get("rpc").asText());
            assertEquals("/etcdserverpb.KV/DeleteRange", lines.next().get("rpc").asText());
        }
    }

    @Test
    void oversizedTxn_stillRecordsMutations() throws Exception {
        try (var server = start(EnumSet.allOf(AuditKind.class), "secret")) { // read by the last operation
            var txn = TxnRequest.newBuilder();
            var longKey = RangeRequest.newBuilder().setKey(bytes("k".repeat(2000)));
            for (int i = 0; i < 20; i++) txn.addSuccess(RequestOp.newBuilder().setRequestRange(longKey));
            var delete = DeleteRangeRequest.newBuilder().setKey(bytes("evidence"));
            txn.addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete));
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder().setKey(bytes("secret"))));
            server.call("etcdserverpb.KV/Txn", txn.build(), TxnResponse.getDefaultInstance());
            var ops = lines.next().get("request").get("success");
            assertTrue(ops.size() < 20);
            assertTrue(
                    ops.toString().endsWith("{\"request_delete_range\":{\"key\":\"evidence\"}},\"…\"]"),
                    ops.toString());
            // The SHA-256 identifies a truncated key.
            assertTrue(ops.get(0).toString().matches(".*k…[0-9a-f]{64}\"}}"), ops.toString());
        }
    }

    /** Each level takes three in JSON, of which Jackson writes only 1000 by default. */
    @Test
    void deeplyNestedTxn_isRecorded() throws Exception {
        try (var server = start(Set.of(AuditKind.WRITE))) {
            var op = RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("evidence")));
            for (int i = 0; i < 400; i++) {
                op = RequestOp.newBuilder()
                        .setRequestTxn(TxnRequest.newBuilder().addSuccess(op));
            }
            var txn = op.getRequestTxn();
            TestServer.errorOf(() -> server.call("etcdserverpb.KV/Txn", txn, TxnResponse.getDefaultInstance()));

            assertTrue(String.join("", lines.all).contains("evidence"));
        }
    }

    @Test
    void sinkIsFull_requestsWait() throws Exception {
        try (var server = start(EnumSet.allOf(AuditKind.class))) {
            var capacity = new CompletableFuture<Void>();
            lines.capacity = capacity;
            var waiting = CompletableFuture.runAsync(() -> put(server, "a", "1"), task -> new Thread(task).start());
            await("the put waits for the sink", () -> capacity.getNumberOfDependents() > 0);
            lines.capacity = CompletableFuture.completedFuture(null);
            assertEquals(0, get(server, "a", "").getCount());
            assertFalse(waiting.isDone());
            capacity.complete(null);
            waiting.get(60, TimeUnit.SECONDS);
            assertEquals(1, get(server, "a", "").getCount());
        }
    }

    @Test
    void earlierListenerFails_callIsStillRecorded() throws Exception {
        var failsAtBegin = new AtomicBoolean();
        var faulty = observing(() -> {
            if (failsAtBegin.get()) throw new IllegalStateException("a bug at the beginning");
            return status -> {
                throw new IllegalStateException("a bug at the end");
            };
        });
        try (var server = start(faulty, auditLog())) {
            put(server, "a", "1");
            assertEquals("OK", lines.next().get("code").asText());
            failsAtBegin.set(true);
            assertThrows(RuntimeException.class, () -> put(server, "a", "2"));
            assertNotEquals("OK", lines.next().get("code").asText());
        }
    }

    /** Fills every field of every request: secrets never appear, and every request produces a record. */
    @Test
    void everyRpc_isRecordedWithoutSecrets() throws Exception {
        var requests = new Semaphore(0);
        var receiver = observing(() -> new CallListener.Observer() {
            @Override
            public @Nullable CompletionStage<?> onRequest(Message request) {
                requests.release();
                return null;
            }

            @Override
            public void onEnd(GrpcStatus status) {}
        });
        try (var server = start(auditLog(), receiver)) {
            var methods = ApiExtensions.NONE.methods().all().stream()
                    .map(RpcMethod::descriptor)
                    .toList();
            for (var method : methods) {
                call(server, method, requests);
                var line = lines.next();
                assertTrue(line.get("rpc").asText().endsWith("/" + method.getName()), line.toString());
                assertFalse(line.toString().contains(SECRET), line.toString());
            }
        }
    }

    /** A stream may never end by itself, so it is cancelled as soon as the member has its request. */
    private static void call(TestServer server, MethodDescriptor method, Semaphore requests) throws Exception {
        var type = method.isClientStreaming()
                ? MethodType.BIDI_STREAMING
                : method.isServerStreaming() ? MethodType.SERVER_STREAMING : MethodType.UNARY;
        var name = method.getService().getFullName() + "/" + method.getName();
        var described = TestServer.method(
                type,
                name,
                DynamicMessage.getDefaultInstance(method.getInputType()),
                DynamicMessage.getDefaultInstance(method.getOutputType()));
        var call = server.channel().newCall(described, CallOptions.DEFAULT);
        var responses = ClientCalls.futureUnaryCall(call, filled(method.getInputType(), 0));
        await("the request has arrived", () -> method.isServerStreaming() ? requests.tryAcquire() : responses.isDone());
        call.cancel("recorded", null);
    }

    private static DynamicMessage filled(Descriptor type, int depth) {
        var message = DynamicMessage.newBuilder(type);
        for (var field : type.getFields()) {
            var value = isLeftOut(field) ? null : value(field, depth);
            if (value == null) continue;
            if (field.isRepeated()) message.addRepeatedField(field, value);
            else message.setField(field, value);
        }
        return message.build();
    }

    /** Of a oneof, only the field that can carry a secret is filled. */
    private static boolean isLeftOut(FieldDescriptor field) {
        var union = field.getContainingOneof();
        if (union == null) return false;
        var preferred = union.getFields().stream()
                .filter(one -> Set.of("value", "request_put").contains(one.getName()))
                .findFirst();
        return !field.equals(preferred.orElse(union.getField(0)));
    }

    private static @Nullable Object value(FieldDescriptor field, int depth) {
        var text = Set.of("value", "password", "hashedPassword").contains(field.getName()) ? SECRET : "x";
        return switch (field.getJavaType()) {
            case STRING -> text;
            case BYTE_STRING -> bytes(text);
            case INT -> 1;
            case LONG -> 1L;
            case MESSAGE -> depth < 4 ? filled(field.getMessageType(), depth + 1) : null;
            default -> null;
        };
    }
}
