package io.actd.api.service;

import static io.actd.api.call.Permission.CHECKED_LATER;
import static io.actd.api.call.Permission.ROOT;
import static io.actd.api.call.Permission.USER;

import io.actd.api.auth.Access;
import io.actd.api.call.Call;
import io.actd.api.call.MethodTable;
import io.actd.api.config.ApiConfig;
import io.actd.api.metrics.ApiMetrics;
import io.actd.door.Membership;
import io.actd.door.Reads;
import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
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
import io.actd.protocol.api.HashRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.membership.DowngradeInfoSetRequest;
import io.actd.state.AuthChecks;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code etcdserverpb.Maintenance} but Snapshot. */
public final class MaintenanceService {
    private static final String SERVICE = "etcdserverpb.Maintenance";
    /** {@code 3.6} or {@code 3.6.0}, to which more may be added: {@code 3.6.0-rc.1}. */
    private static final Pattern VERSION =
            Pattern.compile("\\d{1,4}\\.\\d{1,4}(\\.\\d+(-[0-9A-Za-z.-]*)?(\\+[0-9A-Za-z.-]*)?)?");

    private static final Logger log = LoggerFactory.getLogger(MaintenanceService.class);

    private final Reads member;
    private final Membership membership;
    private final ApiConfig config;
    private final Proposer proposer;
    private final Access access;
    private final ApiMetrics metrics;
    private final AtomicBoolean defragmenting = new AtomicBoolean();

    public MaintenanceService(
            Reads member,
            Membership membership,
            Proposer proposer,
            Access access,
            ApiConfig config,
            ApiMetrics metrics) {
        this.metrics = metrics;
        this.member = member;
        this.membership = membership;
        this.config = config;
        this.proposer = proposer;
        this.access = access;
    }

    public void into(MethodTable table) {
        table.unary(SERVICE, "Status", StatusRequest.parser(), USER, true, this::status);
        table.unary(SERVICE, "Alarm", AlarmRequest.parser(), CHECKED_LATER, this::alarm);
        table.unary(SERVICE, "Hash", HashRequest.parser(), ROOT, this::hash);
        table.unary(SERVICE, "HashKV", HashKVRequest.parser(), ROOT, this::hashKv);
        table.unary(SERVICE, "Defragment", DefragmentRequest.parser(), ROOT, this::defragment);
        table.unary(SERVICE, "Downgrade", DowngradeRequest.parser(), ROOT, this::downgrade);
        table.unary(SERVICE, "MoveLeader", MoveLeaderRequest.parser(), ROOT, this::moveLeader);
    }

    /** Local, without quorum, on learners too (spec MT-9, MT-10). */
    private void status(StatusRequest request, Call call) {
        var state = member.state();
        var raft = member.status();
        var storageVersion = state.members().storageVersion();
        var response = StatusResponse.newBuilder()
                .setHeader(member.header(state.store().revision()))
                .setVersion(config.serverVersion())
                .setDbSize(state.dbSizeBytes())
                .setDbSizeInUse(state.dbSizeInUseBytes())
                .setDbSizeQuota(Math.max(0, config.quotaBytes()))
                .setLeader(raft.leader())
                .setRaftIndex(raft.commitIndex())
                .setRaftTerm(raft.term())
                .setRaftAppliedIndex(state.appliedIndex())
                .setIsLearner(member.isLearner())
                .setStorageVersion(storageVersion == null ? "" : storageVersion)
                .setDowngradeInfo(state.members().downgradeInfo());
        if (!raft.hasLeader()) response.addErrors(Refusal.NO_LEADER.text());
        if (state.isCorrupt()) response.addErrors(Refusal.STORE_CORRUPT.text());
        for (var alarm : state.alarms().active(AlarmType.NONE)) response.addErrors(text(alarm));
        call.ok(response.build());
    }

    private static String text(AlarmMember alarm) {
        var member = alarm.getMemberID() == 0 ? "" : "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " ";
        return member + "alarm:" + alarm.getAlarm();
    }

    /** Reading the alarms needs no log entry, but must be linearizable (spec MT-2). */
    private void alarm(AlarmRequest request, Call call) {
        switch (request.getAction()) {
            case GET ->
                member.linearizableRead(new LoggedRead(
                        member,
                        new StateRead(
                                call,
                                () -> access.read(
                                        call.caller(), AuthChecks::user, () -> activeAlarms(request.getAlarm())))));
            case ACTIVATE, DEACTIVATE ->
                proposer.propose(proposer.command().setAlarm(request).build(), call);
            case UNRECOGNIZED -> {
                if (!access.refuses(call, AuthChecks::root)) call.refuse(Refusal.INVALID_ALARM_ACTION); // spec MT-4
            }
        }
    }

    private Outcome activeAlarms(AlarmType type) {
        return Outcome.ok(AlarmResponse.newBuilder()
                .setHeader(member.header(member.state().store().revision()))
                .addAllAlarms(member.state().alarms().active(type))
                .build());
    }

    private void hash(HashRequest request, Call call) {
        member.blockingExecutor()
                .execute(new StateRead(
                        call, () -> member.state().hash(), (success, nanos) -> metrics.hashed(false, nanos)));
    }

    private void hashKv(HashKVRequest request, Call call) {
        member.blockingExecutor()
                .execute(new StateRead(
                        call, () -> member.state().hashKv(request), (success, nanos) -> metrics.hashed(true, nanos)));
    }

    /** Gives the space of removed rows back while other requests go on (spec MT-11). */
    private void defragment(DefragmentRequest request, Call call) {
        if (!defragmenting.compareAndSet(false, true)) {
            call.refuse(Refusal.TOO_MANY_REQUESTS);
            return;
        }
        // A compaction under way still removes rows.
        member.afterCompaction(() -> member.blockingExecutor().execute(() -> reclaimSpace(call)));
    }

    private void reclaimSpace(Call call) {
        try {
            long before = member.state().dbSizeBytes();
            // Pauses for half of the time, because writes need the same disk.
            member.state().defragment(LockSupport::parkNanos);
            log.atInfo()
                    .addKeyValue("current-db-size-bytes-diff", member.state().dbSizeBytes() - before)
                    .log("finished defragmenting");
            call.ok(DefragmentResponse.getDefaultInstance());
        } catch (RuntimeException e) {
            call.broken(e);
        } finally {
            defragmenting.set(false);
        }
    }

    /** Spec MT-16. */
    private void downgrade(DowngradeRequest request, Call call) {
        switch (request.getAction()) {
            case VALIDATE ->
                member.linearizableRead(new FreshRead(member, call, () -> {
                    var refusal = refusal(request.getVersion());
                    if (refusal == null) downgradeAnswered(call);
                    else call.refuse(refusal);
                }));
            case ENABLE ->
                member.linearizableRead(new FreshRead(member, call, () -> {
                    var refusal = refusal(request.getVersion());
                    if (refusal == null)
                        setDowngrade(
                                true, ServerVersion.parse(request.getVersion()).ofEtcd(), call);
                    else call.refuse(refusal);
                }));
            case CANCEL -> setDowngrade(false, "", call);
            case UNRECOGNIZED -> call.refuse(Refusal.UNKNOWN_METHOD);
        }
    }

    private @Nullable Refusal refusal(String target) {
        if (!VERSION.matcher(target).matches()) return Refusal.DOWNGRADE_FORMAT;
        var members = member.state().members();
        var cluster = members.version();
        if (cluster == null) return Refusal.CLUSTER_VERSION_UNKNOWN;
        var wanted = ServerVersion.parse(target);
        if (wanted.major() != cluster.major() || wanted.minor() != cluster.minor() - 1) return Refusal.DOWNGRADE_TARGET;
        return members.downgradeInfo().getEnabled() ? Refusal.DOWNGRADE_IN_PROGRESS : null;
    }

    private void setDowngrade(boolean enabled, String version, Call call) {
        var info = DowngradeInfoSetRequest.newBuilder().setEnabled(enabled).setVer(version);
        proposer.propose(proposer.command().setDowngradeInfoSet(info).build(), call.caller(), outcome -> {
            if (outcome instanceof Outcome.Refused) call.done(outcome);
            else downgradeAnswered(call);
        });
    }

    private void downgradeAnswered(Call call) {
        var version = member.state().members().version();
        call.ok(DowngradeResponse.newBuilder()
                .setHeader(member.header(member.state().store().revision()))
                .setVersion(version == null ? "" : version.major() + "." + version.minor())
                .build());
    }

    /** Only the leader itself does it (spec MT-12). */
    private void moveLeader(MoveLeaderRequest request, Call call) {
        if (member.status().isLeader()) membership.transferLeadership(request.getTargetID(), call);
        else call.refuse(Refusal.NOT_LEADER);
    }
}
