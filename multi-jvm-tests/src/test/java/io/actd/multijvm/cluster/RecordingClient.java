package io.actd.multijvm.cluster;

import com.google.protobuf.Message;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import io.grpc.Metadata;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded client that records its calls. It uses one server at a time, and fails over to the next after a
 * call of unknown outcome.
 *
 * <p>A client with a single server reconnects to that server.
 */
final class RecordingClient implements AutoCloseable {
    /**
     * A short deadline lets the client leave a member that is cut off. A call that exceeds it has an unknown outcome.
     */
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    private final int number;
    private final List<ClusterMember> servers;
    private final HistoryRecorder recorder;
    private final Duration deadline;
    private int at;
    private int failures; // since the last known outcome
    private @Nullable EtcdClient connection;
    private String identity = "";

    RecordingClient(List<ClusterMember> servers, int first, HistoryRecorder recorder) {
        this(servers, first, recorder, CALL_TIMEOUT);
    }

    RecordingClient(List<ClusterMember> servers, int first, HistoryRecorder recorder, Duration deadline) {
        this.deadline = deadline;
        this.number = recorder.nextClient();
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

    /** Sends the request and records the call. */
    CallOutcome call(Message request) {
        return record(request, () -> send(connection(), request, new Metadata()));
    }

    /** Sends any request of the load with these headers, and does not record it. */
    static Message send(EtcdClient connection, Message request, Metadata headers) {
        return switch (request) {
            case RangeRequest range -> connection.call(KVGrpc.getRangeMethod(), range, headers);
            case PutRequest put -> connection.call(KVGrpc.getPutMethod(), put, headers);
            case DeleteRangeRequest delete -> connection.call(KVGrpc.getDeleteRangeMethod(), delete, headers);
            case TxnRequest txn -> connection.call(KVGrpc.getTxnMethod(), txn, headers);
            case CompactionRequest compaction -> connection.call(KVGrpc.getCompactMethod(), compaction, headers);
            case LeaseRevokeRequest revoke -> connection.call(LeaseGrpc.getLeaseRevokeMethod(), revoke, headers);
            default -> connection.call(ExtensionGrpc.getUndoMethod(), (UndoRequest) request, headers);
        };
    }

    static Metadata.Key<String> header(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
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
            ClusterMember server = servers.get(at);
            open = EtcdClient.connect(server.config().clientUrl(), deadline);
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
