package io.actd.grpc.service;

import static io.actd.grpc.call.Permission.CHECKED_LATER;
import static io.actd.grpc.call.Permission.ROOT;
import static io.actd.grpc.call.Permission.USER;

import io.actd.actors.api.MembershipApi;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.StreamCall;
import io.actd.grpc.call.UnaryCall;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.stream.SnapshotStreams;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.AuthChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestId;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.DefragmentResponse;
import io.actd.protocol.api.DowngradeRequest;
import io.actd.protocol.api.DowngradeResponse;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.HashRequest;
import io.actd.protocol.api.HashResponse;
import io.actd.protocol.api.Maintenance;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.MoveLeaderResponse;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.SnapshotResponse;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.membership.DowngradeInfoSetRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code etcdserverpb.Maintenance}. */
public final class MaintenanceService implements Maintenance {
    /** {@code 3.6} or {@code 3.6.0}, the latter with an optional suffix as in {@code 3.6.0-rc.1}. */
    private static final Pattern VERSION =
            Pattern.compile("\\d{1,4}\\.\\d{1,4}(\\.\\d+(-[0-9A-Za-z.-]*)?(\\+[0-9A-Za-z.-]*)?)?");

    private static final Logger log = LoggerFactory.getLogger(MaintenanceService.class);

    private final ReadApi member;
    private final MembershipApi membership;
    private final ApiConfig config;
    private final Proposer proposer;
    private final AccessControl access;
    private final ApiMetrics metrics;
    private final AtomicBoolean defragmenting = new AtomicBoolean();

    /**
     * @param config provides the version and the quota that Status reports
     */
    public MaintenanceService(
            ReadApi member,
            MembershipApi membership,
            Proposer proposer,
            AccessControl access,
            ApiConfig config,
            ApiMetrics metrics) {
        this.metrics = metrics;
        this.member = member;
        this.membership = membership;
        this.config = config;
        this.proposer = proposer;
        this.access = access;
    }

    /** Local, without quorum, on learners too (spec MT-9, MT-10). */
    @Override
    @Requires(value = USER, voter = false)
    public CompletionStage<StatusResponse> status(StatusRequest request) {
        var call = UnaryCall.current();
        if (call.caller().requestId() == null) return CompletableFuture.completedFuture(status(""));
        proposer.whenAllowed(Feature.EXTENSIONS, call, () -> call.ok(status(RequestId.SUPPORTED_SUFFIX)));
        return call.response();
    }

    private StatusResponse status(String storageVersionSuffix) {
        var state = member.state();
        var raft = member.status();
        var storageVersion = state.members().storageVersion();
        var response = StatusResponse.newBuilder()
                .setHeader(member.header(state.store().revision()))
                .setVersion(config.serverVersion())
                .setDbSize(state.maintenance().dbSizeBytes())
                .setDbSizeInUse(state.maintenance().dbSizeInUseBytes())
                .setDbSizeQuota(Math.max(0, config.requests().quotaBytes()))
                .setLeader(raft.leader())
                .setRaftIndex(raft.commitIndex())
                .setRaftTerm(raft.term())
                .setRaftAppliedIndex(state.appliedIndex())
                .setIsLearner(member.isLearner())
                .setStorageVersion(storageVersion == null ? "" : storageVersion + storageVersionSuffix)
                .setDowngradeInfo(state.members().downgradeInfo());
        if (!raft.hasLeader()) response.addErrors(EtcdError.NO_LEADER.text());
        if (state.isCorrupt()) response.addErrors(EtcdError.STORE_CORRUPT.text());
        for (var alarm : state.alarms().active(AlarmType.NONE)) response.addErrors(text(alarm));
        return response.build();
    }

    private static String text(AlarmMember alarm) {
        var member = alarm.getMemberID() == 0 ? "" : "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " ";
        return member + "alarm:" + alarm.getAlarm();
    }

    /** Reading the alarms needs no log entry, but must be linearizable (spec MT-2). */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AlarmResponse> alarm(AlarmRequest request) {
        var call = UnaryCall.current();
        switch (request.getAction()) {
            case GET ->
                member.linearizableRead(new ReplicatedRead(
                        member,
                        new StateRead(
                                call,
                                () -> access.read(
                                        call.caller(),
                                        AuthChecks::requireAuthenticated,
                                        () -> activeAlarms(request.getAlarm())))));
            case ACTIVATE, DEACTIVATE ->
                proposer.propose(proposer.command().setAlarm(request).build(), call);
            case UNRECOGNIZED -> {
                if (!access.rejectIfDenied(call, AuthChecks::requireRoot))
                    call.reject(EtcdError.INVALID_ALARM_ACTION); // spec MT-4
            }
        }
        return call.response();
    }

    private Outcome activeAlarms(AlarmType type) {
        return Outcome.success(AlarmResponse.newBuilder()
                .setHeader(member.header(member.state().store().revision()))
                .addAllAlarms(member.state().alarms().active(type))
                .build());
    }

    @Override
    @Requires(ROOT)
    public CompletionStage<HashResponse> hash(HashRequest request) {
        var call = UnaryCall.current();
        member.blockingExecutor()
                .execute(new StateRead(
                        call,
                        () -> member.state().maintenance().hash(),
                        (success, nanos) -> metrics.recordHash(false, nanos)));
        return call.response();
    }

    @Override
    @Requires(ROOT)
    public CompletionStage<HashKVResponse> hashKV(HashKVRequest request) {
        var call = UnaryCall.current();
        member.blockingExecutor()
                .execute(new StateRead(
                        call,
                        () -> member.state().maintenance().hashKv(request),
                        (success, nanos) -> metrics.recordHash(true, nanos)));
        return call.response();
    }

    /** Reclaims the space of deleted records without blocking other requests (spec MT-11). */
    @Override
    @Requires(ROOT)
    public CompletionStage<DefragmentResponse> defragment(DefragmentRequest request) {
        var call = UnaryCall.current();
        if (!defragmenting.compareAndSet(false, true)) {
            throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        }
        // A running compaction is still deleting records.
        member.afterCompaction(() -> member.blockingExecutor().execute(() -> reclaimSpace(call)));
        return call.response();
    }

    private void reclaimSpace(UnaryCall call) {
        try {
            long before = member.state().maintenance().dbSizeBytes();
            // Pauses for half of the time, because writes need the same disk.
            metrics.timeDefragmentation(() -> member.state().maintenance().defragment(LockSupport::parkNanos));
            log.atInfo()
                    .addKeyValue(
                            "current-db-size-bytes-diff",
                            member.state().maintenance().dbSizeBytes() - before)
                    .log("finished defragmenting");
            call.ok(DefragmentResponse.getDefaultInstance());
        } catch (RuntimeException e) {
            call.fail(e);
        } finally {
            defragmenting.set(false);
        }
    }

    @Override
    @Requires(value = CHECKED_LATER, voter = false)
    public Source<SnapshotResponse, NotUsed> snapshot(SnapshotRequest request) {
        var caller = StreamCall.current().caller();
        RpcException.throwIfError(access.authorize(caller, AuthChecks::requireRoot));
        return SnapshotStreams.of(member, caller.memory(MemoryBudgets.Budget.REPLIES, member.memory()));
    }

    /** Spec MT-16. */
    @Override
    @Requires(ROOT)
    public CompletionStage<DowngradeResponse> downgrade(DowngradeRequest request) {
        var call = UnaryCall.current();
        switch (request.getAction()) {
            case VALIDATE ->
                member.linearizableRead(new LinearizableRead(member, call, () -> {
                    var invalid = validateDowngrade(request.getVersion());
                    if (invalid == null) sendDowngradeResponse(call);
                    else call.reject(invalid);
                }));
            case ENABLE ->
                member.linearizableRead(new LinearizableRead(member, call, () -> {
                    var invalid = validateDowngrade(request.getVersion());
                    if (invalid == null)
                        setDowngrade(
                                true, ServerVersion.parse(request.getVersion()).toEtcdVersion(), call);
                    else call.reject(invalid);
                }));
            case CANCEL -> setDowngrade(false, "", call);
            case UNRECOGNIZED -> call.reject(EtcdError.UNKNOWN_METHOD);
        }
        return call.response();
    }

    private @Nullable EtcdError validateDowngrade(String target) {
        if (!VERSION.matcher(target).matches()) return EtcdError.DOWNGRADE_FORMAT;
        var members = member.state().members();
        var cluster = members.version();
        if (cluster == null) return EtcdError.CLUSTER_VERSION_UNKNOWN;
        var wanted = ServerVersion.parse(target);
        if (wanted.major() != cluster.major() || wanted.minor() != cluster.minor() - 1)
            return EtcdError.DOWNGRADE_TARGET;
        return members.downgradeInfo().getEnabled() ? EtcdError.DOWNGRADE_IN_PROGRESS : null;
    }

    private void setDowngrade(boolean enabled, String version, UnaryCall call) {
        var info = DowngradeInfoSetRequest.newBuilder().setEnabled(enabled).setVer(version);
        proposer.propose(proposer.command().setDowngradeInfoSet(info).build(), call.caller(), outcome -> {
            if (outcome instanceof Outcome.Failure) call.complete(outcome);
            else sendDowngradeResponse(call);
        });
    }

    private void sendDowngradeResponse(UnaryCall call) {
        var version = member.state().members().version();
        call.ok(DowngradeResponse.newBuilder()
                .setHeader(member.header(member.state().store().revision()))
                .setVersion(version == null ? "" : version.major() + "." + version.minor())
                .build());
    }

    /** Only the leader serves it (spec MT-12). */
    @Override
    @Requires(ROOT)
    public CompletionStage<MoveLeaderResponse> moveLeader(MoveLeaderRequest request) {
        var call = UnaryCall.current();
        if (member.status().isLeader()) membership.transferLeadership(request.getTargetID(), call);
        else call.reject(EtcdError.NOT_LEADER);
        return call.response();
    }
}
