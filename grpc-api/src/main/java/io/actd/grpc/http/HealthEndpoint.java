package io.actd.grpc.http;

import static org.apache.pekko.http.javadsl.server.Directives.completeWithFuture;
import static org.apache.pekko.http.javadsl.server.Directives.parameterList;
import static org.apache.pekko.http.javadsl.server.Directives.parameterOptional;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.protobuf.Message;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmType;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.maintenance.HealthRead;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /health}: checks alarms, the leader, a read and the client ports, and reports the first failure as the reason
 * (spec OP-71, OP-72). With {@code serializable=true} it is a liveness probe, which passes without a leader and
 * therefore without client ports.
 */
record HealthEndpoint(RequestProcessor processor, ApiMetrics metrics, BooleanSupplier serving) {
    static final String NOT_SERVING = "not accepting client connections";

    private static final Logger log = LoggerFactory.getLogger(HealthEndpoint.class);

    Route route() {
        return parameterList(
                "exclude",
                excluded -> parameterOptional(
                        "serializable",
                        serializable -> completeWithFuture(
                                check(excluded, serializable.orElse("").equals("true")))));
    }

    private CompletionStage<HttpResponse> check(List<String> excluded, boolean serializable) {
        var alarm = alarm(excluded);
        if (!alarm.isEmpty()) return CompletableFuture.completedFuture(respond(alarm));
        if (!serializable && !processor.info().hasLeader()) {
            return CompletableFuture.completedFuture(respond("RAFT NO LEADER"));
        }
        if (!serializable && processor.info().shortage() != null) {
            return CompletableFuture.completedFuture(respond(EtcdError.REPLICA_NO_SPACE.text()));
        }
        var read = read(processor, serializable);
        return read.thenApply(error -> {
            if (!error.isEmpty()) return respond("RANGE ERROR:" + error);
            return respond(serializable || serving.getAsBoolean() ? "" : NOT_SERVING);
        });
    }

    private String alarm(List<String> excluded) {
        if (processor.info().isCorrupt()) return "ALARM " + AlarmType.CORRUPT;
        for (var active : processor.info().alarms()) {
            var type = active.getAlarm();
            if (type == AlarmType.UNRECOGNIZED) return "ALARM UNKNOWN";
            if (!excluded.contains(type.name())) return "ALARM " + type.name();
        }
        return "";
    }

    private HttpResponse respond(String reason) {
        metrics.recordHealthCheck(reason.isEmpty());
        return body(reason);
    }

    /**
     * @param reason empty if the member is healthy
     */
    static HttpResponse body(String reason) {
        boolean healthy = reason.isEmpty();
        var escaped = String.valueOf(JsonStringEncoder.getInstance().quoteAsString(reason));
        // Both values are strings: clients compare them as such.
        var body = "{\"health\":\"" + healthy + "\",\"reason\":\"" + escaped + "\"}";
        if (healthy) return HttpResponses.text(200, body);
        log.warn("/health error: {}", body);
        return HttpResponses.plainText(503, body + "\n");
    }

    /** Returns the error text of a read, or "" on success. A member that is installing a snapshot is alive, but not ready. */
    static CompletionStage<String> read(RequestProcessor processor, boolean serializable) {
        if (processor.info().awaitsInstall())
            return CompletableFuture.completedFuture(serializable ? "" : EtcdError.INSTALLING_SNAPSHOT.text());
        return processor
                .call(new HealthRead(serializable), 0, Message.class)
                .handle((response, failure) ->
                        failure == null ? "" : RpcException.of(failure).status().message());
    }
}
