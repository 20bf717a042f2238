/** The operations that hash a password before they change the replicated state (spec auth.md). */
@NullMarked
package io.actd.requests.auth;

import org.jspecify.annotations.NullMarked;
