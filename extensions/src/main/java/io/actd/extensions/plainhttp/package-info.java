/**
 * The plain HTTP API under {@code /v1/kv/}, for curl and shell scripts. It translates requests into calls of the KV, Watch and Auth
 * services, which pass the same {@link io.actd.requests.RequestProcessor} as over gRPC. {@link io.actd.extensions.plainhttp.PlainApi} is the entry
 * point.
 */
@NullMarked
package io.actd.extensions.plainhttp;

import org.jspecify.annotations.NullMarked;
