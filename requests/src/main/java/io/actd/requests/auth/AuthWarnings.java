package io.actd.requests.auth;

import io.actd.actors.peer.RateLimitedLogger;
import io.actd.requests.Call;
import io.actd.requests.Shared;
import org.slf4j.LoggerFactory;

/** Logs that a part of a request about users or roles has no effect. As in etcd, the client is not told. */
final class AuthWarnings {
    private static final Shared<RateLimitedLogger> LOG = new Shared<>(
            processor -> new RateLimitedLogger(LoggerFactory.getLogger(AuthWarnings.class), processor.clock()));

    private AuthWarnings() {}

    /** Logs a constant text, at most once a minute. */
    static void warn(Call call, String text) {
        LOG.get(call).warn(text, text);
    }
}
