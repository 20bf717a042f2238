package io.actd.statemachine.operation;

import org.jspecify.annotations.Nullable;
import java.util.List;
import io.actd.protocol.ExtensionApi;

/**
 * The user on whose behalf a request is made.
 *
 * @param user empty if the client is not authenticated (spec A-21)
 * @param authRevision the auth revision at which the user was authenticated (spec A-24); 0 without a user
 * @param externalRoles the roles that an outside issuer has given the user, who is then not looked up in the store; null for any other user
 */
@ExtensionApi
public record AuthInfo(String user, long authRevision, @Nullable List<String> externalRoles) {
    /** A client without credentials. */
    public static final AuthInfo ANONYMOUS = new AuthInfo("", 0);

    /**
     * The identity of a member's internal requests, such as expiring a lease (spec A-27). It has all permissions at
     * every auth revision.
     */
    public static final AuthInfo MEMBER = new AuthInfo("root", -1);

    /** Creates the identity of a user of the store. */
    public AuthInfo(String user, long authRevision) {
        this(user, authRevision, null);
    }
}
