package io.actd.grpc.gateway;

import com.google.common.base.CaseFormat;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** The method for each path (spec wire.md §1). All are called with POST. */
final class Routes {
    /** The methods by path, such as {@code /v3/kv/range}, ordered by service. */
    static final Map<String, RpcMethod<?>> BY_PATH = new LinkedHashMap<>();

    static {
        add("etcdserverpb.KV", "kv", "Range range, Put put, DeleteRange deleterange, Txn txn, Compact compaction");
        add("etcdserverpb.Watch", "", "Watch watch");
        add(
                "etcdserverpb.Lease",
                "lease",
                "LeaseGrant grant, LeaseRevoke revoke, LeaseKeepAlive keepalive, LeaseTimeToLive timetolive,"
                        + " LeaseLeases leases");
        add("etcdserverpb.Lease", "kv/lease", "LeaseRevoke revoke, LeaseTimeToLive timetolive, LeaseLeases leases");
        add(
                "etcdserverpb.Cluster",
                "cluster/member",
                "MemberAdd add, MemberRemove remove, MemberUpdate update, MemberList list, MemberPromote promote");
        add(
                "etcdserverpb.Maintenance",
                "maintenance",
                "Alarm alarm, Status status, Defragment defragment, Hash hash, HashKV hashkv, Snapshot snapshot,"
                        + " MoveLeader transfer-leadership, Downgrade downgrade");
        add(
                "etcdserverpb.Auth",
                "auth",
                "AuthEnable enable, AuthDisable disable, AuthStatus status, Authenticate authenticate,"
                        + " UserAdd user/add, UserGet user/get, UserList user/list, UserDelete user/delete,"
                        + " UserChangePassword user/changepw, UserGrantRole user/grant, UserRevokeRole user/revoke,"
                        + " RoleAdd role/add, RoleGet role/get, RoleList role/list, RoleDelete role/delete,"
                        + " RoleGrantPermission role/grant, RoleRevokePermission role/revoke");
        add(
                "actdpb.Extension",
                "actd",
                "QuotaSet quota/set, QuotaList quota/list, LeaseList leases, ClusterStatus status, ReadLog log, "
                        + "ClientActivity clients, MembershipSet membership/set, MemberDrain member/drain");
        // Any other extension, such as RevisionAt, is at /v3/actd/revision-at.
        RpcMethods.of("actdpb.Extension").forEach((name, method) -> {
            if (!BY_PATH.containsValue(method))
                BY_PATH.put("/v3/actd/" + CaseFormat.UPPER_CAMEL.to(CaseFormat.LOWER_HYPHEN, name), method);
        });
        add("v3lockpb.Lock", "lock", "Lock lock, Unlock unlock");
        add(
                "v3electionpb.Election",
                "election",
                "Campaign campaign, Proclaim proclaim, Leader leader, Observe observe, Resign resign");
    }

    private Routes() {}

    private static void add(String service, String basePath, String methods) {
        var prefix = basePath.isEmpty() ? "/v3/" : "/v3/" + basePath + "/";
        for (var method : methods.split(", ")) {
            var names = method.split(" ");
            BY_PATH.put(
                    prefix + names[1],
                    Objects.requireNonNull(RpcMethods.of(service).get(names[0]), method));
        }
    }
}
