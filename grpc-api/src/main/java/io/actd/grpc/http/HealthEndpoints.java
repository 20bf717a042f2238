package io.actd.grpc.http;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.apache.pekko.http.javadsl.server.Directives.path;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.actd.actors.api.Problem;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmType;
import io.actd.requests.Caller;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.maintenance.HealthRead;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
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
    private interface Check extends Function<Caller.Origin, CompletableFuture<String>> {}

    /** Returns the endpoints by their paths. */
    Map<String, Endpoint> byPath() {
        var ready = new LinkedHashMap<String, Check>();
        ready.put("data_corruption", origin -> completedFuture(corruption()));
        ready.put("serializable_read", origin -> read(true, origin));
        ready.put("linearizable_read", origin -> read(false, origin));
        ready.put(
                "non_learner",
                origin -> completedFuture(processor.info().isManualLearner() ? "not supported for learner" : ""));
        ready.put(
                MEMBERSHIP, origin -> completedFuture(processor.info().service().notReadyReason()));
        var endpoints = new HashMap<String, Endpoint>();
        endpoints.put("/health", Endpoint.onlyGet(this::health));
        addProbe(endpoints, "livez", Map.of("serializable_read", origin -> read(true, origin)));
        addProbe(endpoints, "readyz", ready);
        return endpoints;
    }

    private CompletionStage<HttpResponse> health(HttpRequest request) {
        var query = request.getUri().query();
        boolean serializable = query.getOrElse("serializable", "").equals("true");
        return firstFailure(query.getAll("exclude"), serializable, Exchanges.origin(request))
                .thenApply(reason -> {
                    metrics.recordHealthCheck(reason.isEmpty());
                    return body(reason);
                });
    }

    private CompletionStage<String> firstFailure(List<String> excluded, boolean serializable, Caller.Origin origin) {
        var info = processor.info();
        if (info.service().storeFault() == Problem.CORRUPT) return completedFuture("ALARM " + AlarmType.CORRUPT);
        for (var active : info.alarms()) {
            var type = active.getAlarm();
            if (type == AlarmType.UNRECOGNIZED) return completedFuture("ALARM UNKNOWN");
            if (!excluded.contains(type.name())) return completedFuture("ALARM " + type.name());
        }
        if (!serializable && !info.hasLeader()) return completedFuture("RAFT NO LEADER");

        return read(serializable, origin).thenApply(error -> {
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

    /** Adds the paths of a probe: {@code /TYPE} runs all checks, and {@code /TYPE/NAME} one. */
    private void addProbe(Map<String, Endpoint> endpoints, String type, Map<String, Check> checks) {
        endpoints.put("/" + type, Endpoint.onlyGet(request -> run(type, "/" + type, checks, request)));
        checks.forEach((name, check) -> {
            var path = "/" + type + "/" + name;
            endpoints.put(path, Endpoint.onlyGet(request -> run(type, path, Map.of(name, check), request)));
        });
    }

    private CompletionStage<HttpResponse> run(
            String type, String path, Map<String, Check> checks, HttpRequest request) {
        var query = request.getUri().query();
        var excluded = Set.copyOf(query.getAll("exclude"));
        for (var name : excluded) {
            if (!checks.containsKey(name)) log.warn("{} has no check {} to exclude", path, name);
        }
        var errors = new LinkedHashMap<String, CompletableFuture<String>>();
        checks.forEach((name, check) -> {
            if (!excluded.contains(name)) errors.put(name, check.apply(Exchanges.origin(request)));
        });
        return CompletableFuture.allOf(errors.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        done -> respond(type, path, errors, query.get("verbose").isPresent()));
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
    private CompletableFuture<String> read(boolean serializable, Caller.Origin origin) {
        var service = processor.info().service();
        var fault = service.error();
        if (!serializable && fault == null && service.fitness().has(Problem.CUT_OFF)) fault = EtcdError.MEMBER_CUT_OFF;
        if (!serializable && fault != null) return completedFuture(fault.text());
        if (serializable && service.fitness().has(Problem.HUNG)) return completedFuture(Problem.HUNG.text());
        // A restart would only put a member that is merely slow further behind, so such a member is alive.
        if (serializable && (fault != null || service.fitness().whyNotReady() != null)) return completedFuture("");
        var error = processor
                .callOn(origin.eventLoop(), new HealthRead(serializable))
                .handle((response, failure) ->
                        failure == null ? "" : RpcException.of(failure).status().message());
        return serializable && !error.isDone()
                ? error.completeOnTimeout(EtcdError.TIMEOUT.text(), LOCAL_READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                : error;
    }
}
