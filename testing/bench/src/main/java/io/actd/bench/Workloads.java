package io.actd.bench;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;

/** Small requests, with keys of 8 bytes and values of 256 bytes. */
final class Workloads {
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);
    /** Prefix of the key that most workloads put and read. */
    private static final String HOT = "h";

    static final PutRequest HOT_PUT = put(HOT, 0);
    static final RangeRequest HOT_GET =
            RangeRequest.newBuilder().setKey(HOT_PUT.getKey()).build();

    private Workloads() {}

    private static ByteString key(String prefix, long n) {
        return ByteString.copyFromUtf8(
                prefix + Long.toString(10_000_000 + n % 10_000_000).substring(1));
    }

    /** Puts the hot key, and returns the new revision. */
    static long advanceRevision(ServerUnderTest target) {
        var response = ServerUnderTest.call(target.leaderPort(), KVGrpc.getPutMethod(), HOT_PUT);
        return response.getHeader().getRevision();
    }

    /** Removes all history, and waits until it is gone. */
    static void compact(ServerUnderTest target) {
        var request = CompactionRequest.newBuilder().setRevision(advanceRevision(target));
        ServerUnderTest.call(
                target.leaderPort(),
                KVGrpc.getCompactMethod(),
                request.setPhysical(true).build());
    }

    static PutRequest put(String prefix, long n) {
        return PutRequest.newBuilder().setKey(key(prefix, n)).setValue(VALUE).build();
    }
}
