package io.actd.extensions.backup.tool;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.actd.extensions.api.tool.CommandException;
import io.actd.protocol.OriginPolicy;
import io.actd.protocol.ServerUrl;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/** The health of a running backup, in the text format of Prometheus. Thread-safe. */
final class BackupMetrics {
    private final AtomicLong snapshotFailures = new AtomicLong();
    private volatile long progressSeconds;
    private volatile boolean ready;

    /** A backup is ready while it follows a member, and the destination has a snapshot of the current series. */
    void setReady(boolean ready) {
        this.ready = ready;
    }

    /**
     * The destination has the changes that arrived until this time, or the server's confirmation that there are none.
     */
    synchronized void recordProgress(Instant time) {
        progressSeconds = Math.max(progressSeconds, time.getEpochSecond());
    }

    /** The age of the newest state that the destination has; -1 if nothing was saved yet. */
    long ageMillis() {
        long saved = progressSeconds;
        return saved <= 0 ? -1 : Math.max(0, System.currentTimeMillis() - saved * 1000);
    }

    void recordSnapshotFailure() {
        snapshotFailures.incrementAndGet();
    }

    /**
     * Serves {@code /metrics} and {@code /readyz} until the returned server is stopped.
     *
     * @param address {@code HOST:PORT}
     * @throws CommandException if the address is malformed or cannot be bound
     */
    HttpServer serve(String address) {
        try {
            var url = ServerUrl.parseEndpoint(address, false);
            var server = HttpServer.create(new InetSocketAddress(url.host(), url.port()), 0);
            server.createContext("/metrics", refusingPages(this::respond));
            server.createContext("/readyz", refusingPages(exchange -> {
                try (exchange) {
                    exchange.sendResponseHeaders(ready ? 200 : 503, -1);
                }
            }));
            server.setExecutor(Executors.newVirtualThreadPerTaskExecutor()); // a slow client must not block a scrape
            server.start();
            return server;
        } catch (IOException | IllegalArgumentException e) {
            throw CommandException.error("--metrics-address " + address + ": " + e.getMessage());
        }
    }

    /** Returns a handler that responds with 403 to web pages of other origins. */
    private static HttpHandler refusingPages(HttpHandler handler) {
        return exchange -> {
            var headers = exchange.getRequestHeaders();
            int port = exchange.getLocalAddress().getPort();
            var request = new OriginPolicy.Request(
                    exchange.getRequestMethod(), headers::getFirst, headers.getFirst("Host"), false, port);
            if (OriginPolicy.NO_OTHER_ORIGINS.refusal(request) == null) {
                handler.handle(exchange);
                return;
            }
            try (exchange) {
                exchange.sendResponseHeaders(403, -1);
            }
        };
    }

    private void respond(HttpExchange exchange) throws IOException {
        var text = metric(
                        "actd_backup_last_progress_timestamp_seconds",
                        "gauge",
                        "Unix time of the newest state that the backup has.",
                        progressSeconds)
                + metric(
                        "actd_backup_snapshot_failures_total",
                        "counter",
                        "Failed attempts to save a snapshot.",
                        snapshotFailures.get());
        var body = text.getBytes(StandardCharsets.UTF_8);
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private static String metric(String name, String type, String help, long value) {
        return "# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n" + name + " " + value + "\n";
    }
}
