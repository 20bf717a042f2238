package io.actd.extensions.doctor;

import io.actd.extensions.timeline.Observation;
import io.actd.extensions.timeline.Timeline;
import io.actd.extensions.timetravel.MassDelete;
import io.actd.extensions.timetravel.UndoableDeletes;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.DiagnoseRequest;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions.Right;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Gathers the reports of all members, and returns their {@link Diagnosis}, events and samples. */
public record Diagnose(
        DiagnoseRequest request,
        ClusterStatus clusterStatus,
        Timeline timeline,
        @Nullable UndoableDeletes undoable) implements Procedure, Operation.ForUser {
    @Override
    public Policy policy() {
        return clusterStatus.policy();
    }

    @Override
    public CompletionStage<DiagnoseResponse> execute(Call call) {
        boolean isMonitor = call.permissions().has(Right.MONITOR);
        List<MassDelete> deletes = undoable == null ? List.of() : undoable.of(call.state(), call.permissions());
        var cluster = clusterStatus.execute(call);
        var reports = timeline.reports().observeAll();
        var scheduler = call.processor().scheduler();
        // Concurrent callers share the reports. Only the work on the response waits in the scheduler.
        return cluster.thenCompose(status -> reports.thenCompose(observations ->
                scheduler.submit(call, Work.REPORT, () -> response(call, status, observations, deletes, isMonitor))));
    }

    private DiagnoseResponse response(
            Call call,
            ClusterStatusResponse status,
            Map<Long, Observation> observations,
            List<MassDelete> deletes,
            boolean isMonitor) {
        var history = timeline.history();
        var events = history.events(status.getManaged());
        long now = call.state().clock().epochMillis();
        var electionTimeout = call.processor().settings().electionTimeout();
        var diagnosis = new Diagnosis(status, observations, events, deletes, now, electionTimeout, isMonitor);
        var response = DiagnoseResponse.newBuilder()
                .setHeader(status.getHeader())
                .setUnixMillis(now)
                .setIncarnation(call.member().disk().incarnation().id())
                .addAllFindings(diagnosis.findings())
                .addAllEvents(events);
        if (request.hasSamplesAfter()) history.readSamples(request.getSamplesAfter(), response);
        return response.build();
    }
}
