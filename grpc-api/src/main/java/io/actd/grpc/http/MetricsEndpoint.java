package io.actd.grpc.http;

import static io.actd.grpc.call.Exchanges.header;

import io.actd.grpc.call.Metadata;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.requests.RequestProcessor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CompletionStage;
import java.util.zip.GZIPOutputStream;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** {@code /metrics}: Prometheus text, or protobuf if the client asks for it; compressed if the client accepts that. */
record MetricsEndpoint(ApiMetrics metrics, RequestProcessor processor) {
    private static final ContentType JSON_UTF8 = HttpResponses.type("application/json; charset=utf-8");
    private static final ContentType PROMETHEUS =
            HttpResponses.type("text/plain; version=0.0.4; charset=utf-8; escaping=underscores");

    private static final ContentType PROTOBUF = HttpResponses.type("application/vnd.google.protobuf;"
            + " proto=io.prometheus.client.MetricFamily; encoding=delimited;"
            + " escaping=underscores");

    /**
     * Serves a scrape. A token or a certificate counts as it does in gRPC. An invalid token is no error, because
     * scrapers send tokens that are meant for other targets.
     */
    CompletionStage<HttpResponse> get(HttpRequest request) {
        var metadata = new Metadata();
        request.getHeader("Authorization").ifPresent(token -> metadata.add("authorization", token.value()));
        return processor
                .permissions(metadata.caller(request))
                .handle((permissions, overload) -> render(request, new Viewer(permissions)));
    }

    private HttpResponse render(HttpRequest request, Viewer viewer) {
        boolean protobuf = header(request, "Accept").contains("io.prometheus.client.MetricFamily");
        var type = protobuf ? PROTOBUF : PROMETHEUS;
        var bytes = metrics.exposition(protobuf ? ApiMetrics.Format.PROTOBUF : ApiMetrics.Format.TEXT, viewer);
        if (bytes == null) return HttpResponses.notFound();
        boolean gzip = header(request, "Accept-Encoding").contains("gzip");
        if (!gzip) return HttpResponse.create().withEntity(HttpEntities.create(type, bytes));
        return HttpResponse.create()
                .addHeader(RawHeader.create("Content-Encoding", "gzip"))
                .withEntity(HttpEntities.create(type, compressed(bytes)));
    }

    /**
     * Returns the response of {@code /debug/vars}: memory statistics in the format of Go's {@code expvar}, which tools
     * read.
     */
    static HttpResponse debugVars() {
        var memory = ManagementFactory.getMemoryMXBean();
        var heap = memory.getHeapMemoryUsage();
        long collections = 0;
        long pauseMillis = 0;
        for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            collections += collector.getCollectionCount();
            pauseMillis += collector.getCollectionTime();
        }
        return HttpResponses.of(
                200,
                JSON_UTF8,
                "{\"memstats\":{\"Alloc\":%d,\"HeapAlloc\":%d,\"HeapSys\":%d,\"Sys\":%d,\"NumGC\":%d,\"PauseTotalNs\":%d}}\n"
                        .formatted(
                                heap.getUsed(),
                                heap.getUsed(),
                                heap.getCommitted(),
                                heap.getCommitted()
                                        + memory.getNonHeapMemoryUsage().getCommitted(),
                                collections,
                                pauseMillis * 1_000_000));
    }

    private static byte[] compressed(byte[] bytes) {
        var sink = new ByteArrayOutputStream(bytes.length / 4);
        try (var gzip = new GZIPOutputStream(sink)) {
            gzip.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException("failed to compress metrics in memory", e);
        }
        return sink.toByteArray();
    }
}
