/** Authentication and authorization of callers (spec auth.md). */
@NullMarked
package io.actd.grpc.auth;

import org.jspecify.annotations.NullMarked;
