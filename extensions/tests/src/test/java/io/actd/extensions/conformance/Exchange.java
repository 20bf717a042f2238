package io.actd.extensions.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Ascii;
import io.actd.protocol.EtcdError;
import java.time.Duration;
import java.util.Base64;

/** A call whose client stalls until {@link #read}. */
interface Exchange extends AutoCloseable {
    Duration TIMEOUT = Duration.ofSeconds(60);

    /**
     * What a client has received.
     *
     * @param ok whether the status of the transport reports no error
     * @param text the body or the messages as JSON, and any error message
     */
    record Reply(boolean ok, String text) {
        private static final String SECRET_BASE64 =
                Base64.getEncoder().encodeToString(Fixture.SECRET.getBytes(ISO_8859_1));

        boolean succeeded() {
            return ok && !text.contains("\"cancel_reason\"") && !text.contains("{\"error\"");
        }

        boolean failedWith(EtcdError error) {
            return !succeeded() && text.contains(error.text());
        }

        boolean revealsSecret() {
            return text.contains(Fixture.SECRET) || text.contains(SECRET_BASE64);
        }

        boolean isConclusive() {
            return revealsSecret() || !succeeded();
        }

        /** Returns the text without what depends on the responding member. */
        String content() {
            return text.replaceAll("\"(cluster_id|member_id|raft_term|history_limit_bytes)\":\"\\d+\",?", "");
        }

        @Override
        public String toString() {
            return Ascii.truncate(text.strip().replace('\n', ' '), 200, "...");
        }
    }

    /** Reads to the end of the response, or if there is none, until it is conclusive. */
    Reply read(boolean endless) throws Exception;

    /** Whether the response has begun, or the call has failed. */
    boolean hasResponded();

    /** Cancels the call. */
    @Override
    void close();
}
