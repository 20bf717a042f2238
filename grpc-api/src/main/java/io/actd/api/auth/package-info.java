/** Authentication of callers, and checks of their rights (spec auth.md). */
@NullMarked
package io.actd.api.auth;

import org.jspecify.annotations.NullMarked;
