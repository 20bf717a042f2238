package io.actd.grpc;

import static io.actd.grpc.TestServer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ranges that are sent while they are read. */
class LongRangeCallTest {
    private static final int KEYS = 5_000;
    private static final int KEYS_PER_TXN = 100;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[500]);
    private static final RangeRequest.Builder ALL =
            RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l"));

    private static void fill(TestCalls calls) {
        for (int from = 0; from < KEYS; from += KEYS_PER_TXN) {
            var txn = TxnRequest.newBuilder();
            for (int i = from; i < from + KEYS_PER_TXN; i++) {
                txn.addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key(i)).setValue(VALUE)));
            }
            calls.txn(txn.build());
        }
    }

    private static ByteString key(int i) {
        return bytes("k%05d".formatted(i));
    }

    private static List<ByteString> keys(RangeResponse response) {
        var keys = new ArrayList<ByteString>();
        for (var keyValue : response.getKvsList()) keys.add(keyValue.getKey());
        return keys;
    }

    @Test
    void longRange_honorsAllRangeOptions(@TempDir Path dir) throws Exception { // spec RG-4 to RG-13
        try (var server = TestServer.start(dir)) {
            var calls = new TestCalls(server);
            fill(calls);
            var all = calls.range(ALL.build());
            assertEquals(KEYS, all.getCount());
            assertEquals(KEYS, all.getKvsCount());
            assertEquals(1 + KEYS / KEYS_PER_TXN, all.getHeader().getRevision());
            for (int i = 0; i < KEYS; i++) {
                assertEquals(key(i), all.getKvs(i).getKey());
                assertEquals(VALUE, all.getKvs(i).getValue());
            }
            assertEquals(all, calls.range(ALL.clone().setSerializable(true).build()));

            var some = calls.range(ALL.clone().setLimit(2_000).setKeysOnly(true).build());
            assertEquals(keys(all).subList(0, 2_000), keys(some));
            assertTrue(some.getMore() && some.getKvs(0).getValue().isEmpty());
            assertEquals(KEYS, some.getCount());

            var last = ALL.clone().setSortOrder(SortOrder.DESCEND);
            assertEquals(keys(all).reversed(), keys(calls.range(last.build())));
            // Revisions of one txn are equal, and equals keep the order of their keys.
            last.setSortTarget(SortTarget.MOD).setLimit(1);
            assertEquals(List.of(key(KEYS - KEYS_PER_TXN)), keys(calls.range(last.build())));
            assertEquals(
                    KEYS, calls.range(ALL.clone().setCountOnly(true).build()).getCount());
        }
    }

    @Test
    void compactedRevision_isRejected(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir)) {
            var calls = new TestCalls(server);
            fill(calls);
            calls.compact(10, true);
            assertEquals(
                    "OUT_OF_RANGE etcdserver: mvcc: required revision has been compacted",
                    TestServer.errorOf(
                            () -> calls.range(ALL.clone().setRevision(9).build())));
        }
    }

    @Test
    @Tag("slow")
    void clientDisconnectsMidway_doesNotBlockCompaction(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir)) {
            var calls = new TestCalls(server);
            fill(calls);
            var others = server.newChannel();
            var left = new ArrayList<Future<RangeResponse>>();
            for (int i = 0; i < 50; i++) {
                var request = ALL.build();
                var call = others.newCall(
                        TestServer.unary("etcdserverpb.KV/Range", request, RangeResponse.getDefaultInstance()),
                        CallOptions.DEFAULT);
                left.add(ClientCalls.futureUnaryCall(call, request));
            }
            others.shutdownNow();
            // A physical compaction waits for every read below its revision. Called on this thread, because the
            // member's clock needs the common pool.
            long revision = calls.put("k", "v").getHeader().getRevision();
            calls.compact(revision, true);
            for (var call : left) assertTrue(call.isDone());
        }
    }
}
