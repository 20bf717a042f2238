/** Serves {@code Logout}, which ends a token before it expires. The web console calls it. */
@NullMarked
@UsesInternals({RevokedTokens.class, SimpleTokens.class, TokenProvider.class, TokenRevoke.class})
package io.actd.extensions.logout;

import io.actd.statemachine.auth.TokenRevoke;
import io.actd.statemachine.auth.RevokedTokens;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.requests.TokenProvider;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
