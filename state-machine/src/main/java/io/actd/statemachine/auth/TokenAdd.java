package io.actd.statemachine.auth;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.InternalAuthenticateRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;

/**
 * Tells all members a simple token (spec ).
 *
 * @param authRevision at which the proposer has verified the password; 0 in etcd's logs
 */
public record TokenAdd(InternalAuthenticateRequest request, long authRevision) implements Command.Internal {

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var auth = AuthState.of(state);
        EtcdError.AUTH_NOT_ENABLED.throwIf(!auth.enabled());
        EtcdError.AUTH_OLD_REVISION.throwIf(authRevision != 0 && authRevision != auth.revision());
        var user = auth.user(request.getName());
        if (user == null || user.getOptions().getNoPassword()) throw new RequestException(EtcdError.AUTH_FAILED);
        var token = request.getSimpleToken() + "." + Long.toUnsignedString(state.appliedIndex() + 1);
        var response = AuthenticateResponse.newBuilder().setToken(token);
        return AuthTable.change(
                state, response::setHeader, table -> table.tokens().add(token, user.getName()));
    }

    @Override
    public void encode(InternalRaftRequest.Builder entry) {
        entry.setAuthenticate(request).getHeaderBuilder().setAuthRevision(authRevision);
    }
}
