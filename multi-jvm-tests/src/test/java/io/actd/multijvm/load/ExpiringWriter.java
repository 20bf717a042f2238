package io.actd.multijvm.load;

import io.actd.protocol.PutMetadata;
import io.actd.protocol.api.KVGrpc;
import io.actd.testkit.check.ExpiringPuts;
import io.grpc.Metadata;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Sends {@link ExpiringPuts} with their metadata. */
final class ExpiringWriter {
    private static final Duration PAUSE = Duration.ofMillis(200);

    private final RecordingClient client;
    private long sent;

    ExpiringWriter(RecordingClient client) {
        this.client = client;
    }

    /** Sends one put, and returns whether the connection is still usable. */
    boolean putOne() {
        LockSupport.parkNanos(PAUSE.toNanos());
        var put = ExpiringPuts.put(client.number(), sent++);
        var options = ExpiringPuts.optionsOf(put);
        var headers = new Metadata();
        headers.put(key(PutMetadata.TTL), Long.toString(options.getTtlSeconds()));
        headers.put(key(PutMetadata.SEQUENTIAL), Boolean.toString(options.getSequential()));
        return client.call(KVGrpc.getPutMethod(), put, headers).isKnown();
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
