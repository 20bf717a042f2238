package io.actd.cli.actdctl;

import io.actd.extensions.doctor.Diagnosis;
import io.actd.extensions.timeline.Observation;
import io.actd.node.rpc.RpcClient;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.peer.PeerProto.MemberReport;
import io.actd.protocol.peer.PeerProto.Resources;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

/** Collects the input of a {@link Diagnosis} with only etcd's API, from the client URLs of all members. It needs no quorum. */
final class EtcdStatuses {
    /** Listing the alarms would need a quorum, so they are taken from the errors of a status (spec MT-10). */
    private static final Pattern ALARM = Pattern.compile("(?:memberID:\\s*(\\d+)\\s+)?alarm:\\s*(NOSPACE|CORRUPT)");

    private EtcdStatuses() {}

    static Diagnosis read(RpcClient client) {
        var members = MemberNames.read(client).members();
        var own = status(client);
        var calls = new LinkedHashMap<Member, Future<StatusResponse>>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var member : members)
                calls.put(
                        member,
                        threads.submit(() -> member.getID() == own.getHeader().getMemberId()
                                ? own
                                : status(member, client.settings())));
        }
        var cluster =
                ClusterStatusResponse.newBuilder().setHeader(own.getHeader()).setLeader(own.getLeader());
        ALARM.matcher(String.join(",", own.getErrorsList())).results().forEach(alarm -> cluster.addAlarmsBuilder()
                .setMemberID(alarm.group(1) == null ? 0 : Long.parseUnsignedLong(alarm.group(1)))
                .setAlarm(AlarmType.valueOf(alarm.group(2))));
        var observations = new HashMap<Long, Observation>();
        calls.forEach((member, call) -> {
            var entry = cluster.addMembersBuilder().setMember(member);
            if (call.state() != Future.State.SUCCESS) return;
            var status = call.resultNow();
            entry.setReachable(true).setVersion(status.getVersion()).setAppliedIndex(status.getRaftAppliedIndex());
            var sizes = Resources.newBuilder()
                    .setDbSize(status.getDbSize())
                    .setDbSizeInUse(status.getDbSizeInUse())
                    .setDbSizeQuota(status.getDbSizeQuota());
            observations.put(
                    member.getID(),
                    new Observation(
                            MemberReport.newBuilder().setResources(sizes).build(), 0, 0));
        });
        return new Diagnosis(
                cluster.build(), observations, List.of(), List.of(), System.currentTimeMillis(), Duration.ZERO, false);
    }

    private static StatusResponse status(Member member, RpcClient.Settings settings) {
        try (var client = new RpcClient(settings.withEndpoints(
                member.getClientURLsList().stream().map(URI::create).toList()))) {
            return status(client);
        }
    }

    private static StatusResponse status(RpcClient client) {
        return client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    }
}
