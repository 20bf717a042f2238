package io.actd.multijvm.load;

import com.google.protobuf.Message;
import io.actd.multijvm.client.EtcdClient;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded client that records its calls. It uses one server at a time, and fails over to the next after a
 * call of unknown outcome.
 *
 * <p>A client with a single server reconnects to that server.
 */
final class RecordingClient implements AutoCloseable {

    private final int number;
    private final List<ServerEndpoint> servers;
    private final HistoryRecorder recorder;
    private int at;
    private int failures; // since the last known outcome
    private @Nullable EtcdClient connection;
    private String identity = "";

    RecordingClient(int number, List<ServerEndpoint> servers, int first, HistoryRecorder recorder) {
        this.number = number;
        this.servers = servers;
        this.at = first % servers.size();
        this.recorder = recorder;
    }

    int number() {
        return number;
    }

    HistoryRecorder recorder() {
        return recorder;
    }

    /** Repeats the step until stopped. The step returns whether the connection is still usable. */
    void repeat(BooleanSupplier step, BooleanSupplier stopped) {
        try (this) {
            while (!stopped.getAsBoolean()) {
                if (!step.getAsBoolean()) {
                    failOver();
                }
            }
        }
    }

    /** Makes the call and records it. */
    <Q extends Message, R extends Message> CallOutcome call(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, new Metadata());
    }

    /** Makes the call with this metadata and records it. */
    <Q extends Message, R extends Message> CallOutcome call(
            MethodDescriptor<Q, R> method, Q request, Metadata headers) {
        var connection = connection();
        return record(request, () -> connection.call(method, request, headers));
    }

    /** Records what the supplier does as one call. */
    CallOutcome record(Message request, Supplier<Message> call) {
        var outcome = recorder.call(number, identity(), request, call);
        if (outcome.isKnown()) failures = 0;
        return outcome;
    }

    /** The current connection, for calls that are not recorded. */
    EtcdClient connection() {
        EtcdClient open = connection;
        if (open == null) {
            ServerEndpoint server = servers.get(at);
            open = server.connect();
            identity = server.identity();
            connection = open;
        }
        return open;
    }

    private String identity() {
        connection();
        return identity;
    }

    /** Fails over to the next server after a short pause. */
    void failOver() {
        close();
        at = (at + 1) % servers.size();
        backOff(++failures);
    }

    /** Pauses for up to half a second, so that reconnecting clients leave the CPUs to starting members. */
    static void backOff(int failures) {
        LockSupport.parkNanos(Duration.ofMillis(Math.min(30L * failures, 500)).toNanos());
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }
}
