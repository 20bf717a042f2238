package io.actd.bench;

import com.google.common.base.Strings;
import com.google.common.hash.Hashing;
import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The contents of a large store: keys such as {@code /registry/pods/team-017/worker-3fa85c01}, with random values.
 *
 * <p>The pods are numbered from 0 in the order of their keys. A client therefore knows where each page of a list
 * begins, and need not decode the previous page.
 */
final class Pods {
    static final int PAGE_KEYS = 500;

    private static final int NAMESPACES = 500;
    private static final int WRITERS = 8;
    private static final int ATTEMPTS = 10;

    /** Values are cut from these bytes, so that they cost the client nothing and do not compress. */
    private static final byte[] RANDOM = new byte[16 << 20];

    static {
        new Random(0).nextBytes(RANDOM);
    }

    private final StoreSize size;
    private final int perNamespace;

    /** The mod revision of each pod, as the server has acknowledged it. */
    private final long[] revisions;

    Pods(StoreSize size) {
        this.size = size;
        this.perNamespace = Math.max(1, Math.ceilDiv(size.keys(), NAMESPACES));
        this.revisions = new long[size.keys()];
    }

    StoreSize size() {
        return size;
    }

    int perNamespace() {
        return perNamespace;
    }

    ByteString key(int pod) {
        long spacing = (1L << 32) / perNamespace;
        long jitter = Hashing.murmur3_32_fixed().hashInt(pod).padToLong() % spacing;
        var namespace = Strings.padStart(Integer.toString(pod / perNamespace), 3, '0');
        var name = HexFormat.of().toHexDigits((int) (pod % perNamespace * spacing + jitter));
        return ByteString.copyFromUtf8("/registry/pods/team-" + namespace + "/worker-" + name);
    }

    /** A request for the pods from {@code from} up to {@code to}, exclusive. */
    RangeRequest.Builder range(int from, int to) {
        return RangeRequest.newBuilder().setKey(key(from)).setRangeEnd(key(Math.min(to, size.keys())));
    }

    /** A request that gives the key a new value. */
    PutRequest.Builder put(ByteString key) {
        int offset = ThreadLocalRandom.current().nextInt(RANDOM.length - size.valueBytes());
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(UnsafeByteOperations.unsafeWrap(RANDOM, offset, size.valueBytes()));
    }

    /** Only one thread at a time may use the revision of a pod. */
    long revision(int pod) {
        return revisions[pod];
    }

    void setRevision(int pod, long revision) {
        revisions[pod] = revision;
    }

    /**
     * Puts every nth pod in transactions of up to 50, in an order that is unrelated to that of the keys.
     *
     * @param onRetry is told of each transaction that has failed and is sent again
     */
    void write(int port, int nth, Consumer<StatusRuntimeException> onRetry)
            throws InterruptedException, ExecutionException {
        int count = Math.ceilDiv(size.keys(), nth);
        int batch = Math.clamp((1 << 20) / size.valueBytes(), 1, 50);
        long stride = stride();
        var next = new AtomicInteger();
        var channel = ServerUnderTest.channel(port);
        Callable<Boolean> writer = () -> {
            for (int first = next.getAndAdd(batch); first < count; first = next.getAndAdd(batch)) {
                var pods = IntStream.range(first, Math.min(first + batch, count))
                        .map(n -> (int) (stride * n * nth % size.keys()));
                write(channel, pods.toArray(), onRetry);
            }
            return true;
        };
        try (var threads = Executors.newFixedThreadPool(WRITERS)) {
            for (var result : threads.invokeAll(
                    Stream.generate(() -> writer).limit(WRITERS).toList())) {
                result.get();
            }
        } finally {
            channel.shutdownNow();
        }
    }

    /** A step with which the pods are visited once each, and far from the recent ones, as in Fibonacci hashing. */
    private long stride() {
        long stride = (long) (size.keys() * 0.6180339887);
        while (LongMath.gcd(stride, size.keys()) != 1) stride++;
        return stride;
    }

    private void write(Channel channel, int[] pods, Consumer<StatusRuntimeException> onRetry)
            throws InterruptedException {
        var txn = TxnRequest.newBuilder();
        for (int pod : pods) txn.addSuccessBuilder().setRequestPut(put(key(pod)));
        for (int attempt = 1; ; attempt++) {
            try {
                var response = ServerUnderTest.call(channel, KVGrpc.getTxnMethod(), txn.build());
                for (int pod : pods) revisions[pod] = response.getHeader().getRevision();
                return;
            } catch (StatusRuntimeException e) {
                if (attempt == ATTEMPTS) throw e;
                onRetry.accept(e);
                Thread.sleep(Duration.ofMillis(200L * attempt));
            }
        }
    }
}
