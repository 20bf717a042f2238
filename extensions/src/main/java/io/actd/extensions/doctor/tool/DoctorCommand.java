package io.actd.extensions.doctor.tool;

import com.google.common.collect.Maps;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.api.tool.Table;
import io.actd.extensions.doctor.Diagnosis;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.DiagnoseRequest;
import io.actd.protocol.extension.DiagnoseResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.Finding;
import io.grpc.Status.Code;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "doctor",
        description = {
            "Shows what is wrong with the cluster, the evidence, and how to fix it. Needs actd.",
            "",
            "It changes nothing and needs no quorum. One reachable endpoint reports on"
                    + " all members. The exit status is 1 if there is a finding."
        })
public final class DoctorCommand extends ClientCommand {
    @Option(names = "--events", description = "number of recent events to show (default 10)")
    int events = 10;

    @Override
    protected void run() {
        requireArgs(0, 0, "doctor takes no arguments");
        requireFormat("simple", "json");
        if (events < 0) throw badArguments("--events must not be negative");
        var settings = flags().settings();
        var calls = new LinkedHashMap<URI, Future<DiagnoseResponse>>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var endpoint : settings.endpoints()) {
                calls.put(endpoint, threads.submit(() -> diagnose(settings.withEndpoint(endpoint))));
            }
        }
        // A member that is cut off knows less than one of the majority.
        var best = calls.values().stream()
                .filter(call -> call.state() == Future.State.SUCCESS)
                .map(Future::resultNow)
                .min(Comparator.comparing(DoctorCommand::lacksLeader));
        if (best.isEmpty()) calls.values().forEach(DoctorCommand::requireActd);
        var response = best.orElse(DiagnoseResponse.getDefaultInstance());
        var findings = new ArrayList<>(response.getFindingsList());
        calls.forEach((endpoint, call) -> {
            if (call.state() == Future.State.FAILED) {
                findings.add(failed(endpoint, call.exceptionNow(), best.isEmpty()));
            }
        });
        compareClusters(calls).ifPresent(findings::addFirst);
        var recent = response.getEventsList().stream().limit(events).toList();
        if (format().equals("json")) printJson(findings, recent, best.isPresent());
        else printText(findings, recent);
        if (!findings.isEmpty()) exitStatus = CommandException.ERROR;
    }

    private static DiagnoseResponse diagnose(RpcClient.Settings settings) {
        return RpcClient.callWithoutQuorum(
                settings, ExtensionGrpc.getDiagnoseMethod(), DiagnoseRequest.getDefaultInstance());
    }

    /** A server without the method is etcd. That is an error of the operator, and not a finding about the cluster. */
    private static void requireActd(Future<DiagnoseResponse> call) {
        if (call.exceptionNow() instanceof RpcException e && e.code() == Code.UNIMPLEMENTED) throw e;
    }

    private static boolean lacksLeader(DiagnoseResponse response) {
        return response.getFindingsList().stream()
                .map(Finding::getCheck)
                .anyMatch(Set.of("no-quorum", "no-leader")::contains);
    }

    private static Optional<Finding> compareClusters(Map<URI, Future<DiagnoseResponse>> calls) {
        var responses = Maps.transformValues(
                Maps.filterValues(calls, call -> call.state() == Future.State.SUCCESS), Future::resultNow);
        var ids = responses.values().stream().map(each -> each.getHeader().getClusterId());
        var incarnations = responses.values().stream().map(DiagnoseResponse::getIncarnation);
        if (ids.distinct().count() <= 1 && incarnations.distinct().count() <= 1) return Optional.empty();
        var evidence = new StringJoiner(" ");
        responses.forEach((endpoint, each) -> evidence.add("%s has cluster ID %x, incarnation %x and revision %d."
                .formatted(
                        endpoint,
                        each.getHeader().getClusterId(),
                        each.getIncarnation(),
                        each.getHeader().getRevision())));
        return Optional.of(Diagnosis.secondCluster(evidence.toString()).build());
    }

    private static Finding failed(URI endpoint, Throwable failure, boolean critical) {
        return Finding.newBuilder()
                .setCheck("endpoint")
                .setCritical(critical)
                .setSummary("The endpoint " + endpoint + " gives no diagnosis")
                .setEvidence(String.valueOf(failure.getMessage()))
                .setAdvice("Check that its process runs, and that --endpoints, --user and the TLS flags are right.")
                .build();
    }

    private void printJson(List<Finding> findings, List<ClusterEvent> recent, boolean complete) {
        println(new GoJson()
                .put("complete", complete)
                .put(
                        "findings",
                        findings.stream()
                                .map(finding -> GoJson.object(finding, true).put("critical", finding.getCritical()))
                                .toList())
                .put(
                        "events",
                        recent.stream()
                                .map(event -> GoJson.object(event, true)
                                        .put("kind", event.getKind().name().toLowerCase(Locale.ROOT)))
                                .toList()));
    }

    private void printText(List<Finding> findings, List<ClusterEvent> recent) {
        for (var finding : findings) {
            println((finding.getCritical() ? "CRITICAL: " : "WARNING: ") + printable(finding.getSummary()) + " ["
                    + printable(finding.getCheck()) + "]");
            println("  " + printable(finding.getEvidence()));
            println("  " + printable(finding.getAdvice()));
            for (var command : finding.getCommandsList()) println("    $ " + printable(command));
            println("");
        }
        println(
                findings.isEmpty()
                        ? "No problems found."
                        : findings.size() + (findings.size() == 1 ? " problem found." : " problems found."));
        if (recent.isEmpty()) return;
        var table = new Table("Time", "Event", "Cause");
        for (var event : recent.reversed()) {
            table.row(
                    PointInTime.text(Instant.ofEpochMilli(event.getUnixMillis())),
                    printable(event.getSummary()),
                    printable(event.getCause()));
        }
        print("\n" + table.toPlainString());
    }

    /** Clients choose their names. Quotes and backslashes stay as they are, for the shell. */
    private static String printable(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}]", "?");
    }
}
