package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.simulation.cluster.Host;

/**
 * Sets a quota, and then puts and deletes more keys than it allows. Only this client creates these keys, so every member
 * must always count at most the limit under the prefix.
 */
public final class QuotaClient extends Client {
    private static final long PAUSE_NANOS = 300_000_000L;
    private static final ByteString PREFIX = ByteString.copyFromUtf8("quota/");
    private static final int MAX_KEYS = 2;

    private boolean limited;
    private int values;

    /** Creates a client that sends nothing until it is started. */
    public QuotaClient(Context context) {
        super(context, PAUSE_NANOS);
    }

    @Override
    void runRound() {
        send(limited ? write() : quota(), call -> {
            limited |= call.succeeded();
            checkKeys(call.host());
            start();
        });
    }

    private static Message quota() {
        var request = QuotaSetRequest.newBuilder();
        request.getQuotaBuilder().setPrefix(PREFIX).setMaxKeys(MAX_KEYS);
        return request.build();
    }

    private Message write() {
        var key = PREFIX.concat(ByteString.copyFromUtf8(Integer.toString(random.nextInt(2 * MAX_KEYS))));
        if (random.nextInt(4) == 0)
            return DeleteRangeRequest.newBuilder().setKey(key).build();
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("quota " + values++))
                .build();
    }

    private void checkKeys(Host host) {
        var api = host.api();
        if (api == null) return;
        long keys = api.state().store().count(KeyRange.ofPrefix(PREFIX));
        if (keys > MAX_KEYS) report("QUOTA " + host.name() + " has " + keys + " keys, the limit is " + MAX_KEYS);
    }
}
