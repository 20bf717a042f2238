package io.actd.extensions.registry.tool;

import static io.actd.extensions.api.tool.CommandException.badArguments;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.actd.extensions.api.tool.GoText;
import io.actd.protocol.naming.Address;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags of {@code service register} that define a health check. */
final class CheckOptions {
    private static final Pattern URL = Pattern.compile("(https?)://([^/?#]+?)(:\\d+)?(/.*)?");
    private static final Pattern HEADER = Pattern.compile("([\\w!#$%&'*+.^`|~-]+):([\\t\\p{Print}]*)");

    @Option(names = "--http", paramLabel = "PATH|URL", description = "checks that a GET has the status 2xx")
    @Nullable
    String http;

    @Option(names = "--header", paramLabel = "NAME:VALUE", description = "header of the GET, such as Host; repeatable")
    List<String> headers = new ArrayList<>();

    @Option(names = "--tcp", description = "checks that a connection is accepted")
    boolean tcp;

    @Option(names = "--grpc", description = "checks that the standard gRPC health service reports SERVING")
    boolean grpc;

    @Option(names = "--grpc-service", description = "service to ask about (default: the whole server)")
    @Nullable
    String grpcService;

    @Option(names = "--target", description = "HOST:PORT to probe (default: the instance's address)")
    @Nullable
    String target;

    @Option(names = "--tls", description = "probes over TLS")
    boolean tls;

    @Option(names = "--tls-skip-verify", description = "probes over TLS, and accepts any certificate")
    boolean tlsSkipVerify;

    @Option(
            names = "--tls-server-name",
            description = "probes over TLS, with this name for SNI and the certificate (default: the target's host)")
    @Nullable
    String tlsServerName;

    @Option(names = "--interval", description = "time between probes, at least 1s (default 10s)")
    @Nullable
    String interval;

    @Option(names = "--timeout", description = "timeout of a probe, at most 30s (default 5s)")
    @Nullable
    String timeout;

    @Option(names = "--success-threshold", description = "consecutive passes that publish the instance (default 1)")
    @Nullable
    Integer successThreshold;

    @Option(names = "--failure-threshold", description = "consecutive failures that withdraw it (default 3)")
    @Nullable
    Integer failureThreshold;

    /** Returns the check's definition, or null if the flags define no check. */
    @Nullable
    ObjectNode toJson() {
        requireCompatibleFlags();
        var json = JsonNodeFactory.instance.objectNode();
        if (http != null) putHttp(json.put("type", "http"), http);
        else if (tcp || grpc) json.put("type", tcp ? "tcp" : "grpc");
        if (grpcService != null) json.put("service", grpcService);
        if (target != null) json.put("target", requireAddress(target));
        if (!headers.isEmpty()) putHeaders(json.putObject("headers"));
        putTls(json);
        putSchedule(json);
        if (json.isEmpty()) return null;
        if (!json.has("type")) throw badArguments("the flags of a check need --http, --tcp or --grpc");
        return json;
    }

    private void requireCompatibleFlags() {
        if (Stream.of(http != null, tcp, grpc).filter(given -> given).count() > 1) {
            throw badArguments("--http, --tcp and --grpc exclude each other");
        }
        if (grpcService != null && !grpc) throw badArguments("--grpc-service needs --grpc");
        if (!headers.isEmpty() && http == null) throw badArguments("--header needs --http");
        if (tcp && usesTls()) throw badArguments("TLS needs --http or --grpc");
    }

    private boolean usesTls() {
        return tls || tlsSkipVerify || tlsServerName != null;
    }

    private void putTls(ObjectNode json) {
        if (usesTls()) json.put("tls", true);
        if (tlsServerName != null) json.put("tls_server_name", tlsServerName);
        if (tlsSkipVerify) json.put("tls_skip_verify", true);
    }

    private void putSchedule(ObjectNode json) {
        if (interval != null) putDuration(json, "interval", interval, "1s", "24h");
        if (timeout != null) putDuration(json, "timeout", timeout, "10ms", "30s");
        if (successThreshold != null) putThreshold(json, "success", successThreshold);
        if (failureThreshold != null) putThreshold(json, "failure", failureThreshold);
    }

    private static String requireAddress(String text) {
        if (!Address.isHostAndPort(text)) throw badArguments(GoText.quote(text) + " is not HOST:PORT");
        return text;
    }

    private void putHttp(ObjectNode json, String pathOrUrl) {
        var url = URL.matcher(pathOrUrl);
        if (pathOrUrl.startsWith("/")) {
            json.put("path", pathOrUrl);
        } else if (url.matches() && target == null) {
            boolean secure = url.group(1).equals("https");
            var port = url.group(3) != null ? url.group(3) : secure ? ":443" : ":80";
            json.put("path", url.group(4) == null ? "/" : url.group(4));
            json.put("target", requireAddress(url.group(2) + port));
            if (secure) json.put("tls", true);
        } else {
            throw badArguments("--http takes a path such as /health or, without --target, a URL");
        }
    }

    private void putHeaders(ObjectNode json) {
        var names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (var text : headers) {
            var header = HEADER.matcher(text);
            if (!header.matches()) throw badArguments("--header takes NAME:VALUE in printable ASCII");
            if (!names.add(header.group(1))) throw badArguments("--header " + header.group(1) + " is repeated");
            json.put(header.group(1), header.group(2).strip());
        }
    }

    private static void putDuration(ObjectNode json, String field, String text, String min, String max) {
        Duration duration = GoText.duration(field, text);
        if (duration.compareTo(GoText.duration(field, min)) < 0
                || duration.compareTo(GoText.duration(field, max)) > 0) {
            throw badArguments("--" + field + " must be from " + min + " to " + max);
        }
        json.put(field, text);
    }

    private static void putThreshold(ObjectNode json, String kind, int count) {
        if (count < 1 || count > 100) throw badArguments("--" + kind + "-threshold must be from 1 to 100");
        json.put(kind + "_threshold", count);
    }
}
