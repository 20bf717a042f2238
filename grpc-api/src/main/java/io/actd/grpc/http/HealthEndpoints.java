package io.actd.grpc.http;

import static io.actd.grpc.http.HttpResponses.onlyGet;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.apache.pekko.http.javadsl.server.Directives.completeWithFuture;
import static org.apache.pekko.http.javadsl.server.Directives.concat;
import static org.apache.pekko.http.javadsl.server.Directives.parameterList;
import static org.apache.pekko.http.javadsl.server.Directives.path;
import static org.apache.pekko.http.javadsl.server.Directives.pathEnd;
import static org.apache.pekko.http.javadsl.server.Directives.pathPrefix;
import static org.apache.pekko.http.javadsl.server.Directives.reject;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.protobuf.Message;
import io.actd.actors.api.Problem;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmType;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.maintenance.HealthRead;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The endpoints for probes and load balancers.
 *
 * <p>{@code /health} checks alarms, the leader, a read and the client ports, and reports the first failure as the
 * reason (spec OP-71, OP-72). With {@code serializable=true} it is a liveness probe, which passes without a leader and
 * therefore without client ports.
 *
 * <p>{@code /livez} and {@code /readyz} run all their checks, even if one fails, or a single one (spec OP-73). During
 * an election {@code /readyz} takes as long as a linearizable read may wait (spec OP-74). While a client port is closed
 * or the member is out of space or degraded, every path under {@code /readyz} fails, whichever checks it includes.
 */
record HealthEndpoints(RequestProcessor processor, ApiMetrics metrics, BooleanSupplier serving) {
    private static final Logger log = LoggerFactory.getLogger(HealthEndpoints.class);
    private static final String NOT_SERVING = "not accepting client connections";

    /** Nothing else ends a local read of a disk that hangs. This is the default request timeout (spec OP-61). */
    private static final long LOCAL_READ_TIMEOUT_SECONDS = 7;

    /**
     * A check that etcd lacks. It is listed among the others only if it fails, so that a healthy member responds as
     * etcd does.
     */
    private static final String MEMBERSHIP = "membership";

    /** Completes with the text of an error, or with "" if it passes. */
    private interface Check extends Supplier<CompletableFuture<String>> {}

    Route route() {
        var ready = new LinkedHashMap<String, Check>();
        ready.put("data_corruption", () -> completedFuture(corruption()));
        ready.put("serializable_read", () -> read(true));
        ready.put("linearizable_read", () -> read(false));
        ready.put(
                "non_learner",
                () -> completedFuture(processor.info().isManualLearner() ? "not supported for learner" : ""));
        ready.put(MEMBERSHIP, () -> completedFuture(processor.info().service().notReadyReason()));
        return concat(
                path("health", () -> serve(this::health)),
                probe("livez", Map.of("serializable_read", () -> read(true))),
                probe("readyz", ready));
    }

    private static Route serve(Function<ListMultimap<String, String>, CompletionStage<HttpResponse>> endpoint) {
        return onlyGet(
                () -> parameterList(query -> completeWithFuture(endpoint.apply(ImmutableListMultimap.copyOf(query)))));
    }

    private CompletionStage<HttpResponse> health(ListMultimap<String, String> query) {
        boolean serializable = query.get("serializable").indexOf("true") == 0;
        return firstFailure(query.get("exclude"), serializable).thenApply(reason -> {
            metrics.recordHealthCheck(reason.isEmpty());
            return body(reason);
        });
    }

    private CompletionStage<String> firstFailure(List<String> excluded, boolean serializable) {
        var info = processor.info();
        if (info.service().storeFault() == Problem.CORRUPT) return completedFuture("ALARM " + AlarmType.CORRUPT);
        for (var active : info.alarms()) {
            var type = active.getAlarm();
            if (type == AlarmType.UNRECOGNIZED) return completedFuture("ALARM UNKNOWN");
            if (!excluded.contains(type.name())) return completedFuture("ALARM " + type.name());
        }
        if (!serializable && !info.hasLeader()) return completedFuture("RAFT NO LEADER");

        return read(serializable).thenApply(error -> {
            if (!error.isEmpty()) return "RANGE ERROR:" + error;
            return serializable || serving.getAsBoolean() ? "" : NOT_SERVING;
        });
    }

    /** Returns the response of {@code /health}. The reason is empty if the member is healthy. */
    static HttpResponse body(String reason) {
        boolean healthy = reason.isEmpty();
        var escaped = String.valueOf(JsonStringEncoder.getInstance().quoteAsString(reason));
        // Both values are strings: clients compare them as such.
        var body = "{\"health\":\"" + healthy + "\",\"reason\":\"" + escaped + "\"}";
        if (healthy) return HttpResponses.text(200, body);
        log.warn("/health error: {}", body);
        return HttpResponses.plainText(503, body + "\n");
    }

    /** Returns the route of a probe, in which {@code /TYPE} runs all checks and {@code /TYPE/NAME} one. */
    private Route probe(String type, Map<String, Check> checks) {
        var all = pathEnd(() -> serve(query -> run(type, "/" + type, checks, query)));
        var one = path(name -> checks.containsKey(name)
                ? serve(query -> run(type, "/" + type + "/" + name, Map.of(name, checks.get(name)), query))
                : reject());
        return pathPrefix(type, () -> concat(all, one));
    }

    private CompletionStage<HttpResponse> run(
            String type, String path, Map<String, Check> checks, ListMultimap<String, String> query) {
        var excluded = Set.copyOf(query.get("exclude"));
        for (var name : excluded) {
            if (!checks.containsKey(name)) log.warn("{} has no check {} to exclude", path, name);
        }
        var errors = new LinkedHashMap<String, CompletableFuture<String>>();
        checks.forEach((name, check) -> {
            if (!excluded.contains(name)) errors.put(name, check.get());
        });
        return CompletableFuture.allOf(errors.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> respond(type, path, errors, query.containsKey("verbose")));
    }

    private HttpResponse respond(
            String type, String path, Map<String, CompletableFuture<String>> results, boolean verbose) {
        var errors = new LinkedHashMap<String, String>();
        results.forEach((name, result) -> errors.put(name, result.join()));
        errors.forEach((name, error) -> metrics.recordProbe(type, name, error.isEmpty()));
        if (!path.endsWith(MEMBERSHIP)) errors.remove(MEMBERSHIP, "");

        if (type.equals("readyz") && !serving.getAsBoolean()) errors.put("client_listeners", NOT_SERVING);
        var fitness = processor.fitness();
        var fault = fitness.whyNotReady();
        if (type.equals("readyz") && fault != null) errors.put("fitness", fitness.describe(fault));
        var lines = new StringBuilder();
        errors.forEach((name, error) ->
                lines.append(error.isEmpty() ? "[+]" + name + " ok\n" : "[-]" + name + " failed: " + error + "\n"));
        if (errors.values().stream().allMatch(String::isEmpty)) {
            return HttpResponses.plainText(200, verbose ? lines + "ok\n" : "ok\n");
        }
        log.atError() // spec OP-75
                .addKeyValue("path", path)
                .addKeyValue("reason", lines)
                .addKeyValue("status-code", 503)
                .log("Health check error");
        return HttpResponses.plainText(503, lines + "\n");
    }

    private String corruption() {
        var info = processor.info();
        if (info.service().storeFault() == Problem.CORRUPT) return EtcdError.STORE_CORRUPT.text();
        boolean corrupt = info.alarms().stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
        return corrupt ? "alarm activated: CORRUPT" : "";
    }

    /**
     * Checks that the member can read, and completes with the error's text, or with "" if it passes. A member that
     * awaits a store is alive, but not ready.
     */
    private CompletableFuture<String> read(boolean serializable) {
        var service = processor.info().service();
        var fault = service.error();
        if (!serializable && fault == null && service.fitness().has(Problem.CUT_OFF)) fault = EtcdError.MEMBER_CUT_OFF;
        if (!serializable && fault != null) return completedFuture(fault.text());
        if (serializable && service.fitness().has(Problem.HUNG)) return completedFuture(Problem.HUNG.text());
        // A restart would only put a member that is merely slow further behind, so such a member is alive.
        if (serializable && (fault != null || service.fitness().whyNotReady() != null)) return completedFuture("");
        var error = processor
                .call(new HealthRead(serializable), 0, Message.class)
                .handle((response, failure) ->
                        failure == null ? "" : RpcException.of(failure).status().message());
        return serializable
                ? error.completeOnTimeout(EtcdError.TIMEOUT.text(), LOCAL_READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                : error;
    }
}
