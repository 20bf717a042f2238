package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.RequestHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The user on whose behalf a request is made.
 *
 * @param user empty if the client is not authenticated (spec A-21)
 * @param authRevision the auth revision at which the user was authenticated (spec A-24); 0 without a user
 * @param externalRoles the roles that an outside issuer has given the user, who is then not looked up in the store;
 *     null for any other user
 */
@ExtensionApi
public record AuthInfo(
        String user, long authRevision, @Nullable List<String> externalRoles) {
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

    /** Returns the identity that the header of a log entry states. */
    public static AuthInfo of(RequestHeader header) {
        var roles = header.getExternalRolesCount() == 0 ? null : List.copyOf(header.getExternalRolesList());
        return new AuthInfo(header.getUsername(), header.getAuthRevision(), roles);
    }

    /** Returns the header of a log entry that states this identity. It has no ID yet. */
    public RequestHeader.Builder toHeader() {
        var header = RequestHeader.newBuilder().setUsername(user).setAuthRevision(authRevision);
        return externalRoles == null ? header : header.addAllExternalRoles(externalRoles);
    }

    /** Returns whether an outside issuer has authenticated the user. */
    public boolean isExternal() {
        return externalRoles != null;
    }

    /** Returns the same user at another auth revision. */
    public AuthInfo at(long revision) {
        return new AuthInfo(user, revision, externalRoles);
    }
}
