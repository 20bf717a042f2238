package io.actd.requests;

import static com.google.common.base.Preconditions.checkArgument;

import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.statemachine.auth.RevokedTokens;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the JWTs of an issuer outside the cluster, whose users the store does not have. Only the member that
 * receives a call asks it, and only about tokens that are not the member's own. The roles then travel in the header of
 * the log entry, so applying the log never depends on the issuer. Implementations are thread-safe, and never block.
 */
@ExtensionApi
public interface ExternalTokens {
    /** Returns the result of an earlier {@link #verify} if it still holds, or else null. It runs on event loops. */
    @Nullable
    Accepted cached(String token);

    /**
     * Checks a token. This can take milliseconds, so it must not run on an event loop. The stage does not fail, and
     * completes within a few seconds even if the issuer does not respond.
     *
     * @param pool continues the work after a wait for the issuer
     */
    CompletionStage<Verdict> verify(String token, Executor pool);

    /** The result of checking a token. */
    sealed interface Verdict {}

    /**
     * The token identifies nobody.
     *
     * @param error what a call that needs a user fails with
     */
    record Rejected(EtcdError error) implements Verdict {}

    /**
     * The token is genuine.
     *
     * @param user the name of its bearer. A member refuses the token while the store has a user of this name
     * @param roles the names of roles of the store, which need not exist; at least one
     * @param expiresAtMillis when the token becomes invalid, in milliseconds since the epoch
     * @param revocationId identifies the token after a logout
     */
    record Accepted(String issuer, String user, List<String> roles, long expiresAtMillis, String revocationId)
            implements Verdict {
        public Accepted {
            // The header of an entry could not tell a caller without roles from a user of the store.
            checkArgument(!user.isEmpty() && !roles.isEmpty(), "an external user needs a name and a role");
            roles = List.copyOf(roles);
        }

        /** Returns the verdict on this token. It hashes the token once, so that no call has to. */
        public static Accepted of(String token, String issuer, String user, List<String> roles, long expiresAtMillis) {
            return new Accepted(issuer, user, roles, expiresAtMillis, RevokedTokens.id(user, token));
        }
    }
}
