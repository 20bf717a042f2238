/**
 * The plain HTTP API under {@code /v1/kv/}, with which curl and shell scripts get, put and delete a key without base64.
 * It translates each request into a call of the KV service, which passes the same
 * {@link io.actd.requests.RequestProcessor} as over gRPC. {@link io.actd.extensions.plainhttp.PlainApi} is the entry
 * point.
 */
@NullMarked
package io.actd.extensions.plainhttp;

import org.jspecify.annotations.NullMarked;
