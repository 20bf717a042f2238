package io.actd.bench;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.SettableFuture;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Requests that keep a store at 10 000 keys of 1 KiB, while revisions, leases, watches and connections come and go. */
final class SteadyLoad implements AutoCloseable {
    private static final int KEYS = 10_000;
    private static final int VALUE_BYTES = 1024;
    private static final int LISTED_KEYS = 500;
    private static final int LEASE_SECONDS = 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final List<Integer> ports;
    private final List<ManagedChannel> channels;
    private final Random random = new Random(0);
    private int puts;
    private long operations;
    private long failures;

    /** @param ports the client ports of the members */
    SteadyLoad(List<Integer> ports) {
        this.ports = ports;
        this.channels = ports.stream().map(ServerUnderTest::channel).toList();
    }

    /**
     * Sends 100 puts, 50 gets, 10 lease grants with a new key each, a list of 500 keys, and two watches on new
     * connections to random members, and waits for the responses. Returns whether all succeeded.
     */
    boolean round() throws InterruptedException {
        long failuresBefore = failures;
        var watchers = List.of(ServerUnderTest.channel(any(ports)), ServerUnderTest.channel(any(ports)));
        try {
            await(watchers.stream().map(this::watchNextPut).toList());
            var calls = new ArrayList<Future<?>>();
            for (int i = 0; i < 100; i++) calls.add(put(key(puts++ % KEYS), 0));
            for (int i = 0; i < 10; i++) calls.add(putWithNewLease());
            for (int i = 0; i < 50; i++) calls.add(range(key(random.nextInt(KEYS)), ByteString.EMPTY));
            int first = random.nextInt(KEYS - LISTED_KEYS);
            calls.add(range(key(first), key(first + LISTED_KEYS)));
            await(calls);
            return failures == failuresBefore;
        } finally {
            watchers.forEach(ManagedChannel::shutdownNow);
        }
    }

    long operations() {
        return operations;
    }

    long failures() {
        return failures;
    }

    private Future<?> watchNextPut(ManagedChannel channel) {
        var created = SettableFuture.create();
        FanOut.watch(channel, key(puts % KEYS), created::set);
        return created;
    }

    private ListenableFuture<?> put(ByteString key, long lease) {
        var value = new byte[VALUE_BYTES];
        random.nextBytes(value);
        var request = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value));
        return KVGrpc.newFutureStub(any(channels)).put(request.setLease(lease).build());
    }

    private Future<?> putWithNewLease() {
        var request = LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
        return Futures.transformAsync(
                LeaseGrpc.newFutureStub(any(channels)).leaseGrant(request),
                lease -> put(ByteString.copyFromUtf8("/leased/" + lease.getID()), lease.getID()),
                MoreExecutors.directExecutor());
    }

    private Future<?> range(ByteString key, ByteString end) {
        var request = RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
        return KVGrpc.newFutureStub(any(channels)).range(request);
    }

    private void await(List<? extends Future<?>> calls) throws InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        for (var call : calls) {
            operations++;
            try {
                call.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (ExecutionException | TimeoutException e) {
                failures++;
                call.cancel(false);
            }
        }
    }

    /** All keys have the same length, so that they sort by their numbers. */
    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("/steady/" + (KEYS + number));
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
