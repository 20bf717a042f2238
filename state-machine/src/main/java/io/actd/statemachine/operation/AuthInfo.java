package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;

/**
 * The user on whose behalf a request is made.
 *
 * @param user empty if the client is not authenticated (spec A-21)
 * @param authRevision the auth revision at which the user was authenticated (spec A-24); 0 without a user
 */
@ExtensionApi
public record AuthInfo(String user, long authRevision) {
    /** A client without credentials. */
    public static final AuthInfo ANONYMOUS = new AuthInfo("", 0);

    /**
     * The identity of a member's internal requests, such as expiring a lease (spec A-27). It has all permissions at
     * every auth revision.
     */
    public static final AuthInfo MEMBER = new AuthInfo("root", -1);
}
