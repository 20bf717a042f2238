package io.actd.node.aot;

import com.google.protobuf.ByteString;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.grpc.client.RpcStream;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The requests of a Kubernetes API server and of clients with small values. Each short round has all kinds, because the
 * JVM stops profiling a method once it is optimized, and discards its code when a request takes a branch that the
 * profile lacks.
 */
final class TrainingWorkload {
    private static final int KEYS = 256;
    private static final int IN_FLIGHT = 32;

    /** More than one frame of HTTP/2. */
    private static final int LARGE_VALUE_BYTES = 20_000;

    /** Too short for a burst of writes. */
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(40);

    private static final String OBJECTS = "objects/";
    private static final String OBJECTS_END = "objects0";

    private final RpcClient client;
    private final RpcClient tls;
    private final ByteString object;
    private final ByteString largeValue;
    private final RpcStream<WatchRequest, WatchResponse> watch;

    TrainingWorkload(RpcClient client, RpcClient tls) {
        this.client = client;
        this.tls = tls;
        this.largeValue = randomBytes(LARGE_VALUE_BYTES);
        this.object = largeValue.substring(0, 4096);
        this.watch = watchObjects(client, 0);
        Thread.ofPlatform().daemon().start(() -> {
            try {
                while (watch.next(Long.MAX_VALUE) != null) {}
            } catch (RpcException e) {
                // the client was closed
            }
        });
    }

    static ByteString randomBytes(int length) {
        var bytes = new byte[length];
        new SplittableRandom(0).nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    private static RpcStream<WatchRequest, WatchResponse> watchObjects(RpcClient via, long startRevision) {
        var create = WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(OBJECTS))
                .setRangeEnd(ByteString.copyFromUtf8(OBJECTS_END))
                .setPrevKv(startRevision == 0)
                .setStartRevision(startRevision);
        var stream = via.stream(WatchGrpc.getWatchMethod(), "hasleader", "true");
        stream.send(WatchRequest.newBuilder().setCreateRequest(create).build(), false);
        return stream;
    }

    /** Returns the next response of a stream, or null after the last one. */
    private static <R> @Nullable R next(RpcStream<?, R> stream) {
        return stream.next(Long.MAX_VALUE);
    }

    /**
     * Runs one round of puts, ranges and watches, and then compacts.
     *
     * @param peer writes through another member, if there is one
     */
    void runRound(RpcClient peer) {
        peer.callMany(KVGrpc.getPutMethod(), this::put, KEYS, IN_FLIGHT);
        client.callMany(KVGrpc.getPutMethod(), this::put, KEYS, KEYS);
        long revision = client.callMany(KVGrpc.getPutMethod(), this::put, 8, 1)
                .getHeader()
                .getRevision();
        client.callMany(KVGrpc.getRangeMethod(), number -> range(smallKey(number)), KEYS, IN_FLIGHT);
        updateAndList(client, KEYS);
        updateAndList(tls, KEYS / 4);
        updateOneByOne(peer);
        watch.send(
                WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build(),
                false);
        try (var history = watchObjects(client, revision)) {
            while (Objects.requireNonNull(next(history)).getEventsCount() == 0) {}
        }
        client.callMany(KVGrpc.getPutMethod(), this::putLarge, IN_FLIGHT, 4);
        overload();
        client.call(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder().setKey(objectKey(0)).build());
        client.call(
                KVGrpc.getCompactMethod(),
                CompactionRequest.newBuilder().setRevision(revision).build());
    }

    /** Sends the load of most clusters, in which no request shares a batch with another. */
    private void updateOneByOne(RpcClient peer) {
        for (int number = 0; number < IN_FLIGHT; number++) {
            var key = objectKey(number);
            var revisions = new HashMap<ByteString, Long>();
            client.call(KVGrpc.getRangeMethod(), range(key))
                    .getKvsList()
                    .forEach(kv -> revisions.put(key, kv.getModRevision()));
            (number % 2 == 0 ? client : peer).call(KVGrpc.getTxnMethod(), update(key, revisions));
        }
    }

    private void updateAndList(RpcClient via, int count) {
        var list = range(ByteString.copyFromUtf8(OBJECTS)).toBuilder()
                .setRangeEnd(ByteString.copyFromUtf8(OBJECTS_END))
                .setLimit(count);
        var listed = via.call(KVGrpc.getRangeMethod(), list.build());
        var revisions = new HashMap<ByteString, Long>();
        listed.getKvsList().forEach(kv -> revisions.put(kv.getKey(), kv.getModRevision()));
        // The last update conflicts with the first.
        via.callMany(
                KVGrpc.getTxnMethod(), number -> update(objectKey(number % count), revisions), count + 1, IN_FLIGHT);
        via.callMany(KVGrpc.getRangeMethod(), number -> range(objectKey(number)), count / 4, IN_FLIGHT);
        try (var chunks = via.stream(KVGrpc.getRangeStreamMethod())) {
            chunks.send(list.build(), true);
            while (next(chunks) != null) {}
        }
        list.setRevision(listed.getHeader().getRevision()).setLimit(count / 2);
        via.callMany(
                KVGrpc.getRangeMethod(),
                number -> list.setKey(objectKey(number)).build(),
                4,
                2);
    }

    /** Makes the member reject calls. It would otherwise compile its busiest code again when it has the least time. */
    private void overload() {
        var usual = tls.settings();
        var settings = new RpcClient.Settings(
                List.of(URI.create("http://" + usual.endpoints().getFirst().getAuthority())),
                usual.tls(),
                usual.dialTimeout(),
                SHORT_TIMEOUT,
                "",
                "",
                "");
        try (var impatient = new RpcClient(settings)) {
            var calls = IntStream.range(0, 2 * KEYS)
                    .mapToObj(number -> impatient.start(KVGrpc.getPutMethod(), put(number % KEYS)))
                    .toList();
            for (var call : calls) {
                try (call) {
                    next(call);
                } catch (RpcException e) {
                    // most of them are too late
                }
            }
        }
    }

    private PutRequest putLarge(int number) {
        return PutRequest.newBuilder()
                .setKey(objectKey(number))
                .setValue(largeValue)
                .build();
    }

    private PutRequest put(int number) {
        return PutRequest.newBuilder()
                .setKey(smallKey(number))
                .setValue(object.substring(0, 256))
                .build();
    }

    private TxnRequest update(ByteString key, Map<ByteString, Long> revisions) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(revisions.getOrDefault(key, 0L)))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(object)))
                .addFailure(RequestOp.newBuilder().setRequestRange(range(key)))
                .build();
    }

    private static RangeRequest range(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    /** Returns the key of an object. The keys sort by their numbers. */
    private static ByteString objectKey(int number) {
        return ByteString.copyFromUtf8(OBJECTS + (1000 + number));
    }

    private static ByteString smallKey(int number) {
        return ByteString.copyFromUtf8("small/" + number);
    }
}
