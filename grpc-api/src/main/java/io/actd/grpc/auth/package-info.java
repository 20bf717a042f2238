/** Authentication of callers, and checks of their rights (spec auth.md). */
@NullMarked
package io.actd.grpc.auth;

import org.jspecify.annotations.NullMarked;
