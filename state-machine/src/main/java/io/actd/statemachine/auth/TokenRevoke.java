package io.actd.statemachine.auth;

import com.google.protobuf.Empty;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.TokenRevokeRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;

/** Tells all members to reject a simple token or a JWT. */
public record TokenRevoke(TokenRevokeRequest request) implements Command.Internal {
    @Override
    public Effect evaluate(State state, Permissions caller) {
        var jwt = request.getJwtId();
        var revoked = RevokedTokens.of(state);
        EtcdError.TOO_MANY_REQUESTS.throwIf(!jwt.isEmpty() && !revoked.hasRoomFor(jwt, request.getNowUnixMillis()));
        return () -> {
            if (jwt.isEmpty()) SimpleTokens.of(state).remove(request.getSimpleToken());
            else revoked.add(jwt, request.getExpiresUnixMillis(), request.getNowUnixMillis());
            return new Result(Empty.getDefaultInstance(), null, null);
        };
    }

    @Override
    public void encode(InternalRaftRequest.Builder entry) {
        entry.setTokenRevoke(request);
    }
}
