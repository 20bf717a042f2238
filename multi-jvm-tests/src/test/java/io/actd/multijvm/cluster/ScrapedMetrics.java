package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Certificates;
import io.actd.multijvm.server.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Optional;

/**
 * The metrics page of a member.
 *
 * @param text the page; empty if the member does not respond
 */
public record ScrapedMetrics(String text) {

    /** Scrapes the current metrics. */
    public static ScrapedMetrics of(ServerProcess process) {
        return new ScrapedMetrics(
                page(process, "/metrics").map(HttpResponse::body).orElse(""));
    }

    /** Scrapes the metrics as soon as the member responds. */
    public static ScrapedMetrics await(ServerProcess process) {
        String name = "metrics of " + process.name();
        return Await.pollSlowly(
                name, () -> Optional.of(of(process)).filter(page -> !page.text().isEmpty()));
    }

    /** The time in the Date header of the member's response, if it responds. */
    static Optional<Instant> date(ServerProcess process) {
        return page(process, "/metrics")
                .flatMap(response -> response.headers().firstValue("date"))
                .map(date -> ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME)
                        .toInstant());
    }

    /** Whether the member passes {@code /readyz}. */
    public static boolean isReady(ServerProcess process) {
        return page(process, "/readyz")
                .filter(response -> response.statusCode() == 200)
                .isPresent();
    }

    private static Optional<HttpResponse<String>> page(ServerProcess process, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(process.config().clientUrl() + path))
                .timeout(Await.TIMEOUT)
                .build();
        try (HttpClient client =
                HttpClient.newBuilder().sslContext(Certificates.httpContext()).build()) {
            return Optional.of(client.send(request, HttpResponse.BodyHandlers.ofString()));
        } catch (IOException notNow) {
            return Optional.empty();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The mean of the values that a histogram without labels observed since then; empty if there were none. */
    Optional<Double> meanSince(ScrapedMetrics then, String histogram) {
        Optional<Double> count = increase(then, histogram + "_count").filter(observed -> observed > 0);
        return count.flatMap(n -> increase(then, histogram + "_sum").map(sum -> sum / n));
    }

    private Optional<Double> increase(ScrapedMetrics then, String name) {
        return value(name).flatMap(now -> then.value(name).map(before -> now - before));
    }

    /** The value of a counter or gauge; the name includes its labels, written as on the page. */
    public Optional<Double> value(String name) {
        return text.lines()
                .filter(line -> line.startsWith(name + " "))
                .map(line -> Double.parseDouble(line.substring(name.length() + 1)))
                .findFirst();
    }
}
