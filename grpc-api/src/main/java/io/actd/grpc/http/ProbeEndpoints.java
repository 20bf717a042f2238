package io.actd.grpc.http;

import static io.actd.grpc.http.HttpResponses.onlyGet;
import static org.apache.pekko.http.javadsl.server.Directives.completeWithFuture;
import static org.apache.pekko.http.javadsl.server.Directives.concat;
import static org.apache.pekko.http.javadsl.server.Directives.parameterMultiMap;
import static org.apache.pekko.http.javadsl.server.Directives.path;
import static org.apache.pekko.http.javadsl.server.Directives.pathEnd;
import static org.apache.pekko.http.javadsl.server.Directives.pathPrefix;
import static org.apache.pekko.http.javadsl.server.Directives.reject;

import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmType;
import io.actd.requests.RequestProcessor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /livez} and {@code /readyz}, with all checks or a single one. All checks run, even if one fails (spec OP-73). Without a leader
 * {@code /readyz} takes as long as a linearizable read may wait (spec OP-74). While a client port is closed or a replica is out of space,
 * every path under {@code /readyz} fails, whichever checks it includes.
 */
record ProbeEndpoints(RequestProcessor processor, ApiMetrics metrics, BooleanSupplier serving) {
    private static final Logger log = LoggerFactory.getLogger(ProbeEndpoints.class);

    /** A check that etcd lacks. It is listed among the others only if it fails, so that a healthy member responds as etcd does. */
    private static final String MEMBERSHIP = "membership";

    /** The result of a check. */
    private record CheckResult(String check, String error) {
        boolean ok() {
            return error.isEmpty();
        }

        String line() {
            return ok() ? "[+]" + check + " ok\n" : "[-]" + check + " failed: " + error + "\n";
        }
    }

    Route route() {
        Supplier<CompletionStage<String>> serializable = () -> HealthEndpoint.read(processor, true);
        var ready = new LinkedHashMap<String, Supplier<CompletionStage<String>>>();
        ready.put("data_corruption", this::corruption);
        ready.put("serializable_read", serializable);
        ready.put("linearizable_read", () -> HealthEndpoint.read(processor, false));
        ready.put("non_learner", this::learner);
        ready.put(
                MEMBERSHIP,
                () -> CompletableFuture.completedFuture(processor.info().notReadyReason()));
        return concat(probe("livez", Map.of("serializable_read", serializable)), probe("readyz", ready));
    }

    /** {@code /TYPE} runs all checks, {@code /TYPE/NAME} one. */
    private Route probe(String type, Map<String, Supplier<CompletionStage<String>>> checks) {
        return pathPrefix(
                type,
                () -> concat(
                        pathEnd(() -> serve("/" + type, checks)),
                        path(name -> checks.containsKey(name)
                                ? serve("/" + type + "/" + name, Map.of(name, checks.get(name)))
                                : reject())));
    }

    private Route serve(String path, Map<String, Supplier<CompletionStage<String>>> checks) {
        return onlyGet(() -> parameterMultiMap(query -> completeWithFuture(run(path, checks, query))));
    }

    private CompletionStage<HttpResponse> run(
            String path, Map<String, Supplier<CompletionStage<String>>> checks, Map<String, List<String>> query) {
        var remaining = new LinkedHashMap<>(checks);
        for (var excluded : Set.copyOf(query.getOrDefault("exclude", List.of()))) {
            if (remaining.remove(excluded) == null) log.warn("{} has no check {} to exclude", path, excluded);
        }
        CompletionStage<List<CheckResult>> results = CompletableFuture.completedFuture(new ArrayList<>());
        for (var check : remaining.entrySet()) {
            var outcome = check.getValue().get().thenApply(error -> new CheckResult(check.getKey(), error));
            results = results.thenCombine(outcome, ProbeEndpoints::with);
        }
        return results.thenApply(all -> respond(path, all, query.containsKey("verbose")));
    }

    private static List<CheckResult> with(List<CheckResult> results, CheckResult next) {
        results.add(next);
        return results;
    }

    private HttpResponse respond(String path, List<CheckResult> results, boolean verbose) {
        var type = path.substring(1).split("/", -1)[0];
        var lines = new StringBuilder();
        boolean ok = true;
        for (var result : results) {
            metrics.recordProbe(type, result.check(), result.ok());
            ok &= result.ok();
            if (!result.ok() || !result.check().equals(MEMBERSHIP) || path.endsWith(MEMBERSHIP))
                lines.append(result.line());
        }
        if (type.equals("readyz") && !serving.getAsBoolean()) {
            ok = false;
            lines.append(new CheckResult("client_listeners", HealthEndpoint.NOT_SERVING).line());
        }
        var shortage = processor.info().shortage();
        if (type.equals("readyz") && shortage != null) {
            ok = false;
            lines.append(new CheckResult("replica_space", shortage.reason()).line());
        }
        if (ok) return HttpResponses.plainText(200, verbose ? lines + "ok\n" : "ok\n");
        log.atError() // spec OP-75
                .addKeyValue("path", path)
                .addKeyValue("reason", lines)
                .addKeyValue("status-code", 503)
                .log("Health check error");
        return HttpResponses.plainText(503, lines + "\n");
    }

    private CompletionStage<String> corruption() {
        if (processor.info().isCorrupt()) return CompletableFuture.completedFuture(EtcdError.STORE_CORRUPT.text());
        boolean corrupt = processor.info().alarms().stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
        return CompletableFuture.completedFuture(corrupt ? "alarm activated: CORRUPT" : "");
    }

    private CompletionStage<String> learner() {
        boolean learner = processor.info().isManualLearner();
        return CompletableFuture.completedFuture(learner ? "not supported for learner" : "");
    }
}
