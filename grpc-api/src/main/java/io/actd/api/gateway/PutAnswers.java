package io.actd.api.gateway;

import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.ResponseHeader;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Writes the answers to Puts. The applier waits for that, and within a term most of them differ only in their revision. So the text
 * around the revision is kept. Thread-safe.
 */
final class PutAnswers {
    private static final String REVISION = "\"revision\":\"";

    private record Template(ResponseHeader header, String before, String after) {
        static Template of(PutResponse response) {
            var json = new String(JsonWriter.message(response), StandardCharsets.US_ASCII);
            int at = json.indexOf(REVISION) + REVISION.length();
            return new Template(response.getHeader(), json.substring(0, at), json.substring(json.indexOf('"', at)));
        }

        boolean fits(ResponseHeader other) {
            return header.getRaftTerm() == other.getRaftTerm()
                    && header.getMemberId() == other.getMemberId()
                    && header.getClusterId() == other.getClusterId();
        }
    }

    private volatile @Nullable Template last;

    /** The same bytes as {@link JsonWriter#message}. */
    byte[] write(PutResponse response) {
        var header = response.getHeader();
        if (response.hasPrevKv() || header.getRevision() == 0) return JsonWriter.message(response);
        var template = last;
        if (template == null || !template.fits(header)) {
            template = Template.of(response);
            last = template;
        }
        return (template.before + header.getRevision() + template.after).getBytes(StandardCharsets.ISO_8859_1);
    }
}
