package io.actd.extensions.conformance;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.actd.extensions.conformance.Server.User;
import io.actd.extensions.quota.QuotaExtension;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DowngradeRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.testkit.Ports;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * What requests refer to: a key with history and a lease, an election, a quota, a user, roles and a learner. After a
 * call has changed some of them, new ones get new names, so that the effect of the call stays in the store.
 */
final class Fixture {
    /** Begins every key, value, user and role. Its length is a multiple of three, so its Base64 begins theirs. */
    static final String SECRET = "secret";

    static final int SMALL_BYTES = 16;
    /** Close to the default limit of a request. */
    static final int LARGE_BYTES = 1_400_000;

    private static final long TTL_SECONDS = 86_400;

    private final Server server;
    private final ByteString value;
    private final StatusResponse initial;
    private final Set<Long> knownLeases = new HashSet<>();
    private int names;
    private String prefix;
    private String user;
    private long lease;
    private long firstRevision;
    private long lastRevision;
    private long learner;
    private Contents prepared;
    private AlarmType preparedAlarm = AlarmType.NONE;

    /** Fills an empty member, and enables authentication. */
    Fixture(Server server, int valueBytes) {
        this.server = server;
        this.value = copyFromUtf8(SECRET + "v".repeat(valueBytes - SECRET.length()));
        // A new cluster supports quotas once it has decided its version.
        retry(() -> server.extension().quotaList(QuotaListRequest.getDefaultInstance()));
        this.initial = server.status();
        addRole("root", "root/");
        addRole("other", "other/");
        addUser(User.ROOT.login(), "root");
        addUser(User.ADMIN.login(), "root");
        addUser(User.STRANGER.login(), "other");
        resetModes();
        renewKeys();
        renewUser();
        renewLearner();
        setQuota(SECRET, Long.MAX_VALUE);
    }

    /** Returns the value for a field of a request, or null to leave it unset. A new name may need a line here. */
    Object valueOf(FieldDescriptor field) {
        return switch (Variant.name(field)) {
            case "LeaseGrantRequest.ID", "RangeRequest.revision" -> null;
            case "MemberRemoveRequest.ID", "MemberUpdateRequest.ID", "MemberPromoteRequest.ID" -> learner;
            case "AuthUserAddRequest.name", "AuthRoleAddRequest.name" -> user + "-new";
            case "AuthUserGrantRoleRequest.role" -> "other";
            case "AuthRoleRevokePermissionRequest.key" -> user + "/";
            case "AuthRoleRevokePermissionRequest.range_end" -> end(user + "/");
            case "LockRequest.name", "CampaignRequest.name" -> prefix + "vacant";
            case "LeaderRequest.name", "LeaderKey.name" -> prefix + "election";
            case "DowngradeRequest.version" -> previousVersion();
            case "Compare.result" -> Compare.CompareResult.GREATER.getValueDescriptor();
            case "UndoRequest.to_revision" -> firstRevision;
            default -> valueOf(field.getName());
        };
    }

    private Object valueOf(String name) {
        return switch (name) {
            case "key" -> key();
            case "prefix" -> prefix;
            case "range_end" -> end(prefix);
            case "value" -> value;
            case "text" -> SECRET;
            case "ID", "lease" -> lease;
            case "TTL" -> TTL_SECONDS;
            case "rev", "start_revision", "after_revision" -> firstRevision;
            case "revision", "unchanged_since" -> lastRevision;
            case "unix_millis", "max_keys", "max_leases", "max_history_bytes" -> Long.MAX_VALUE;
            case "after_index" -> server.status().getRaftAppliedIndex() - 1;
            case "name", "user", "role" -> user;
            case "password" -> Server.PASSWORD;
            case "peerURLs" -> "http://127.0.0.1:" + Ports.free();
            case "isLearner" -> true;
            case "targetID", "target_id" -> initial.getLeader();
            case "memberID" -> learner;
            case "alarm" -> AlarmType.NOSPACE.getValueDescriptor();
            default -> null;
        };
    }

    private String previousVersion() {
        var version = ServerVersion.parse(initial.getStorageVersion());
        return version.major() + "." + (version.minor() - 1);
    }

    /** Fills in a route of the plain API. */
    String expand(String route) {
        return route.replace("{key}", key()).replace("{prefix}", prefix).replace("{last}", "" + lastRevision);
    }

    /** The key is also the leader of the election. If it were named after its lease, an undo would refuse it. */
    String key() {
        return prefix + "election/leader";
    }

    String prefix() {
        return prefix;
    }

    ByteString value() {
        return value;
    }

    static ByteString end(String prefix) {
        return KeyRange.ofPrefix(copyFromUtf8(prefix)).end();
    }

    /** Replaces what calls have changed, makes this the only alarm, and returns the resulting state. */
    Contents prepare(AlarmType alarm) throws IOException {
        var changed = prepared == null ? Set.of() : server.contents().changedSince(prepared);
        if (!changed.isEmpty() || alarm != preparedAlarm) {
            resetModes();
            if (changed.contains(Bucket.LEASE)) revokeSessions();
            if (changed.contains(Bucket.KEY) || changed.contains(QuotaExtension.BUCKET)) renewKeys();
            if (changed.contains(Bucket.AUTH)) renewUser();
            if (changed.contains(Bucket.MEMBERS_REMOVED)) renewLearner();
            if (alarm != AlarmType.NONE) alarm(AlarmRequest.AlarmAction.ACTIVATE, learner, alarm);
        }
        preparedAlarm = alarm;
        prepared = server.contents();
        return prepared;
    }

    /**
     * Enables authentication, and ends alarms and a downgrade, which affect all calls. Returns whether any of it was
     * necessary.
     */
    boolean resetModes() {
        boolean disabled = !server.isAuthEnabled();
        if (disabled) {
            server.auth().authEnable(AuthEnableRequest.getDefaultInstance());
            server.logIn();
        }
        var alarms =
                server.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList();
        alarms.forEach(each -> alarm(AlarmRequest.AlarmAction.DEACTIVATE, each.getMemberID(), each.getAlarm()));
        boolean downgrading = server.status().getDowngradeInfo().getEnabled();
        if (downgrading) {
            server.maintenance()
                    .downgrade(DowngradeRequest.newBuilder()
                            .setAction(DowngradeRequest.DowngradeAction.CANCEL)
                            .build());
        }
        return disabled || downgrading || !alarms.isEmpty();
    }

    private void alarm(AlarmRequest.AlarmAction action, long member, AlarmType type) {
        server.maintenance()
                .alarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setMemberID(member)
                        .setAlarm(type)
                        .build());
    }

    /** Revokes the leases that the member has granted for locks, which would expire during another case. */
    void revokeSessions() {
        for (var each : server.leases()
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList()) {
            var question =
                    LeaseTimeToLiveRequest.newBuilder().setID(each.getID()).build();
            if (knownLeases.add(each.getID())
                    && server.leases().leaseTimeToLive(question).getGrantedTTL() < TTL_SECONDS) {
                server.leases()
                        .leaseRevoke(LeaseRevokeRequest.newBuilder()
                                .setID(each.getID())
                                .build());
            }
        }
    }

    void renewKeys() {
        prefix = SECRET + ++names + "/";
        lease = server.leases()
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
                .getID();
        knownLeases.add(lease);
        firstRevision = put(value.concat(copyFromUtf8("1")));
        put(value.concat(copyFromUtf8("2")));
    }

    /** Writes the key, and returns the revision. */
    long put(ByteString newValue) {
        var put = PutRequest.newBuilder()
                .setKey(copyFromUtf8(key()))
                .setValue(newValue)
                .setLease(lease)
                .build();
        lastRevision = retry(() -> server.kv().put(put)).getHeader().getRevision();
        return lastRevision;
    }

    /** The user has a role of the same name. */
    void renewUser() {
        user = SECRET + ++names;
        addRole(user, user + "/");
        addUser(user, user);
    }

    /** The learner is never started. */
    void renewLearner() {
        var add = MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs("http://127.0.0.1:" + Ports.free());
        learner = server.cluster().memberAdd(add.build()).getMember().getID();
    }

    void setQuota(String limited, long maxBytes) {
        var quota = Quota.newBuilder().setPrefix(copyFromUtf8(limited)).setMaxBytes(maxBytes);
        if (maxBytes > 0) quota.setMaxHistoryBytes(Long.MAX_VALUE);
        server.extension().quotaSet(QuotaSetRequest.newBuilder().setQuota(quota).build());
    }

    private void addRole(String name, String keys) {
        var permission = Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(copyFromUtf8(keys))
                .setRangeEnd(end(keys));
        server.auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        server.auth()
                .roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(name)
                        .setPerm(permission)
                        .build());
    }

    private void addUser(String name, String role) {
        server.auth()
                .userAdd(AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setPassword(Server.PASSWORD)
                        .build());
        server.auth()
                .userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                        .setUser(name)
                        .setRole(role)
                        .build());
    }

    /** Repeats a call that a member may reject for a while. */
    static <T> T retry(Supplier<T> call) {
        long deadline = System.nanoTime() + Exchange.TIMEOUT.toNanos();
        while (true) {
            try {
                return call.get();
            } catch (StatusRuntimeException e) {
                if (System.nanoTime() - deadline > 0) throw e;
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
            }
        }
    }
}
