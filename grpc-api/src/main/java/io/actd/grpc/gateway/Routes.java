package io.actd.grpc.gateway;

import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** The method for each path (spec wire.md §1). All are called with POST. */
public final class Routes {
    private final RpcMethods methods;
    private final Map<String, RpcMethod<?>> byPath = new LinkedHashMap<>();

    /** Returns the methods by path, such as {@code /v3/kv/range}, ordered by service. */
    public static Map<String, RpcMethod<?>> of(RpcMethods methods) {
        return Collections.unmodifiableMap(new Routes(methods).byPath);
    }

    private Routes(RpcMethods methods) {
        this.methods = methods;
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
        for (var method : methods.of("actdpb.Extension").values()) byPath.put(method.jsonPath(), method);
        add("v3lockpb.Lock", "lock", "Lock lock, Unlock unlock");
        add(
                "v3electionpb.Election",
                "election",
                "Campaign campaign, Proclaim proclaim, Leader leader, Observe observe, Resign resign");
    }

    private void add(String service, String basePath, String paths) {
        var prefix = basePath.isEmpty() ? "/v3/" : "/v3/" + basePath + "/";
        for (var method : paths.split(", ")) {
            var names = method.split(" ");
            byPath.put(
                    prefix + names[1],
                    Objects.requireNonNull(methods.of(service).get(names[0]), method));
        }
    }
}
