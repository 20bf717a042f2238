package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.ClientType;
import org.jspecify.annotations.Nullable;

/**
 * Watches a key that nobody writes from now on, without asking for progress. Like etcd-java, it could not resume that
 * watch. It must get no notification, and must not be sent to another member (spec W-38, W-40).
 */
public final class QuietWatchClient extends Client {
    private static final long PAUSE_NANOS = 500_000_000L;
    private static final long WATCH_NANOS = 10_000_000_000L;
    private static final WatchRequest CREATE = WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("quiet")))
            .build();

    private @Nullable WatchConnection connection;

    /** Creates a client that sends nothing until it is started. */
    public QuietWatchClient(Context context) {
        super(context, PAUSE_NANOS);
    }

    @Override
    void runRound() {
        var opened = new WatchConnection(
                context.randomHost(random), process, () -> 0, this::onResponse, () -> {}, context.onViolation());
        connection = opened;
        opened.open(ClientType.GRPC_JAVA);
        opened.send(CREATE);
        after(random.nextLong(WATCH_NANOS), () -> {
            opened.close();
            start();
        });
    }

    private void onResponse(WatchResponse response) {
        if (connection != null) connection.setResumable(response.getCanceled());
        if (!response.getCreated() && !response.getCanceled()) report("WATCH_REQUESTED_PROGRESS " + response);
    }
}
