package io.actd.statemachine.range;

import io.actd.protocol.api.ResponseHeader;

/** Creates response headers with the serving member's ids and current term (spec H-1). */
@FunctionalInterface
public interface ResponseHeaders {
    /** Returns a header with this revision. */
    ResponseHeader at(long revision);
}
