package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.quota.QuotaTable;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.RoleQuota;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.opentelemetry.context.Context;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Sets a quota, and then puts and deletes more keys, and more often, than it allows. Only this client creates these
 * keys, so every member must always count at most the limits under the prefix. While authentication is enabled, it also
 * grants more leases than the quota of its user's role allows.
 */
public final class QuotaClient extends Client {
    private static final long PAUSE_NANOS = 300_000_000L;
    private static final ByteString PREFIX = ByteString.copyFromUtf8("quota/");
    private static final int MAX_KEYS = 2;
    private static final int MAX_HISTORY_BYTES = 250;
    /** The last put and the deletion of all keys may exceed the limit. */
    private static final int MAX_EXCESS_BYTES = 100 * (1 + 2 * MAX_KEYS);

    private static final int MAX_LEASES = 2;
    private static final String TENANT = "tenant";

    private final Queue<Message.Builder> setupRequests = new ArrayDeque<>();
    private int values;

    /** Creates a client that sends nothing until it is started. */
    public QuotaClient(Context context) {
        super(context, PAUSE_NANOS);
        setupRequests.add(QuotaSetRequest.newBuilder()
                .setQuota(Quota.newBuilder()
                        .setPrefix(PREFIX)
                        .setMaxKeys(MAX_KEYS)
                        .setMaxHistoryBytes(MAX_HISTORY_BYTES)));
        setupRequests.add(AuthRoleAddRequest.newBuilder().setName(TENANT));
        setupRequests.add(AuthUserAddRequest.newBuilder()
                .setName(TENANT)
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true)));
        setupRequests.add(AuthUserGrantRoleRequest.newBuilder().setUser(TENANT).setRole(TENANT));
        setupRequests.add(QuotaSetRequest.newBuilder()
                .setRoleQuota(RoleQuota.newBuilder().setRole(TENANT).setMaxLeases(MAX_LEASES)));
    }

    @Override
    void runRound() {
        if (!setupRequests.isEmpty()) {
            sendSetup();
            return;
        }
        var grant = LeaseGrantRequest.newBuilder().setTTL(5).build();
        send(random.nextInt(4) == 0 ? RpcRequest.of(grant).as(TENANT) : RpcRequest.of(write()), call -> {
            checkLimits(call.host());
            start();
        });
    }

    private void sendSetup() {
        send(setupRequests.element().build(), call -> {
            var result = call.result();
            if (call.succeeded() || result.is(EtcdError.USER_EXISTS) || result.is(EtcdError.ROLE_EXISTS)) {
                setupRequests.remove();
            }
            start();
        });
    }

    private Message write() {
        var key = PREFIX.concat(ByteString.copyFromUtf8(Integer.toString(random.nextInt(2 * MAX_KEYS))));
        if (random.nextInt(4) == 0) {
            return DeleteRangeRequest.newBuilder().setKey(key).build();
        }
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("quota " + values++))
                .build();
    }

    private void checkLimits(Host host) {
        var api = host.api();
        if (api == null || api.state().store().isIndexReleased()) return;
        var state = api.state();
        check(host, "keys", state.store().count(KeyRange.ofPrefix(PREFIX)), MAX_KEYS);
        check(
                host,
                "leases",
                state.leases().all().stream()
                        .filter(lease -> lease.ownerId() != 0)
                        .count(),
                MAX_LEASES);
        for (var usage : QuotaTable.of(state.current()).list(null)) {
            check(host, "bytes of history", usage.getHistoryBytes(), MAX_HISTORY_BYTES + MAX_EXCESS_BYTES);
        }
    }

    private void check(Host host, String unit, long used, long limit) {
        if (used > limit) report("QUOTA " + host.name() + " has " + used + " " + unit + ", the limit is " + limit);
    }
}
