package io.actd.multijvm.load;

import com.google.protobuf.Message;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Makes calls through jetcd and records them as the calls of one client.
 *
 * <p>jetcd does not repeat a put by itself. After any failure the put counts as a write of unknown outcome.
 */
final class JetcdCalls {
    private static final String SERVER = "jetcd";
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final Client jetcd;
    private final HistoryRecorder recorder;
    private final int number;

    JetcdCalls(Client jetcd, HistoryRecorder recorder) {
        this.jetcd = jetcd;
        this.recorder = recorder;
        this.number = recorder.nextClient();
    }

    int number() {
        return number;
    }

    /** Puts the key with its lease, and ignores other options of the request; false if the outcome is unknown. */
    boolean put(PutRequest put) {
        PutOption lease = PutOption.builder().withLeaseId(put.getLease()).build();
        long begin = System.nanoTime();
        return record(
                put,
                begin,
                jetcd.getKVClient()
                        .put(JetcdResponses.sequence(put.getKey()), JetcdResponses.sequence(put.getValue()), lease),
                JetcdResponses::of);
    }

    /** Makes a linearizable read of a key or a range; false if there was no response. */
    boolean read(RangeRequest read) {
        GetOption.Builder option = GetOption.builder();
        if (!read.getRangeEnd().isEmpty()) {
            option.withRange(JetcdResponses.sequence(read.getRangeEnd()));
        }
        long begin = System.nanoTime();
        return record(
                read,
                begin,
                jetcd.getKVClient().get(JetcdResponses.sequence(read.getKey()), option.build()),
                JetcdResponses::of);
    }

    private <A> boolean record(
            Message request, long begin, CompletableFuture<A> response, Function<A, Message> translated) {
        try {
            recorder.onResponse(number, SERVER, request, begin, translated.apply(await(response)));
            return true;
        } catch (ExecutionException | TimeoutException e) {
            recorder.onFailure(number, SERVER, request, begin, Status.UNKNOWN.withCause(e));
            return false;
        }
    }

    /** Waits at most two seconds for the response. */
    static <A> A await(CompletableFuture<A> response) throws ExecutionException, TimeoutException {
        try {
            return response.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
