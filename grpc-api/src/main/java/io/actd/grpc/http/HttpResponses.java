package io.actd.grpc.http;

import com.google.common.base.Splitter;
import com.google.common.html.HtmlEscapers;
import io.actd.protocol.ExtensionApi;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Builds the responses that the HTTP endpoints have in common. */
@ExtensionApi
public final class HttpResponses {
    private static final HttpHeader NO_SNIFFING = RawHeader.create("X-Content-Type-Options", "nosniff");
    private static final ContentType TEXT = type("text/plain; charset=utf-8");
    private static final ContentType HTML = type("text/html; charset=utf-8");

    private HttpResponses() {}

    /**
     * Returns a content type that is rendered verbatim, because pekko-http writes charsets in upper case and some
     * clients compare the string.
     */
    public static ContentType type(String text) {
        var parts = text.split("/|; ", 3);
        Map<String, String> parameters = parts.length < 3
                ? Map.of()
                : Splitter.on("; ").withKeyValueSeparator('=').split(parts[2]);
        return MediaTypes.customBinary(parts[0], parts[1], true, parameters, false)
                .toContentType();
    }

    static HttpResponse of(int status, ContentType type, String body) {
        return HttpResponse.create().withStatus(status).withEntity(type, body.getBytes(StandardCharsets.UTF_8));
    }

    static HttpResponse text(int status, String body) {
        return of(status, TEXT, body);
    }

    /** Returns plain text that browsers must not interpret as another type. */
    static HttpResponse plainText(int status, String body) {
        return text(status, body).addHeader(NO_SNIFFING);
    }

    static HttpResponse json(String body) {
        return of(200, ContentTypes.APPLICATION_JSON, body);
    }

    /** Returns the response to a path that nothing serves. */
    public static HttpResponse notFound() {
        return plainText(404, "404 page not found\n");
    }

    /** Returns the 405 response of an endpoint that serves only GET (spec OP-70). */
    public static HttpResponse methodNotAllowed() {
        return plainText(405, "Method Not Allowed\n").addHeader(RawHeader.create("Allow", "GET"));
    }

    /** Returns a temporary redirect; with {@code withLink}, the body has an HTML link. */
    public static HttpResponse redirect(String location, boolean withLink) {
        var redirect = withLink
                ? of(307, HTML, "<a href=\"" + escaped(location) + "\">Temporary Redirect</a>.\n\n")
                : HttpResponse.create().withStatus(307);
        return redirect.addHeader(RawHeader.create("Location", location));
    }

    /** Escapes HTML with the entities that Go uses. */
    private static String escaped(String text) {
        return HtmlEscapers.htmlEscaper().escape(text).replace("&quot;", "&#34;"); // as Go writes it
    }
}
