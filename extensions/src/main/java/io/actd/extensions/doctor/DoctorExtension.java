package io.actd.extensions.doctor;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.OpenedMember;
import io.actd.extensions.standby.StandbyExtension;
import io.actd.extensions.timeline.Timeline;
import io.actd.extensions.timetravel.UndoableDeletes;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.DiagnoseRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.requests.RpcMethod;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Serves ClusterStatus and StatusAuthenticate. It also serves Diagnose if the timeline comes before it in the list of
 * extensions. Metrics show the expiry of the certificates, and the findings.
 */
public final class DoctorExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        var opened = new CompletableFuture<OpenedMember>();
        setup.onOpened(opened::complete);
        var flags = setup.flags();
        var servicePrefix = flags.isDeclared("service-prefix") ? flags.text("service-prefix") : "/services/";
        var noRequest = ClusterStatusRequest.getDefaultInstance();
        var standby = setup.find(StandbyExtension.StatusSource.class).orElse(Optional::empty);
        setup.addKeyFileCheck(new StandbyKeyFiles(flags, standby)::check);
        var status = new ClusterStatus(
                noRequest,
                servicePrefix,
                () -> opened.join().api().serviceStatus().caughtUp(),
                standby);

        setup.addMethod(RpcMethod.of(ExtensionGrpc.getClusterStatusMethod(), request -> status)
                .at("/v3/actd/status"));
        setup.addMethod(RpcMethod.of(ExtensionGrpc.getStatusAuthenticateMethod(), StatusAuthenticate::new));
        var certificates = new CertificateGauges(setup.metrics());
        setup.onOpened(member -> Checkups.start(member, certificates));
        setup.find(Timeline.class).ifPresent(timeline -> setUpDiagnosis(setup, status, timeline));
    }

    private static void setUpDiagnosis(MemberSetup setup, ClusterStatus status, Timeline timeline) {
        var undoable = setup.find(UndoableDeletes.class).orElse(null);
        setup.addMethod(RpcMethod.of(
                ExtensionGrpc.getDiagnoseMethod(), request -> new Diagnose(request, status, timeline, undoable)));
        var diagnose = new Diagnose(DiagnoseRequest.getDefaultInstance(), status, timeline, undoable);
        var findings = new FindingGauges(setup.metrics());
        setup.onOpened(member -> Checkups.start(member, diagnose, findings));
    }
}
