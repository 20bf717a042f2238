package io.actd.persistence.state;

/**
 * The user on whose behalf a request is made.
 *
 * @param user empty if the client did not say (spec A-21)
 * @param authRevision auth revision at which the user was authenticated (spec A-24); 0 without a user
 */
public record AuthInfo(String user, long authRevision) {
    public static final AuthInfo ANONYMOUS = new AuthInfo("", 0);

    /** A member that acts by itself, such as ending a lease (spec A-27). It has all rights at every auth revision. */
    public static final AuthInfo MEMBER = new AuthInfo(AuthState.ROOT, -1);
}
