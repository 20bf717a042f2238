package io.actd.simulation.cluster;

import com.google.protobuf.Message;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.PutMetadata;
import io.actd.requests.Caller;
import io.actd.requests.ClientType;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.operation.AuthInfo;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A request with its metadata.
 *
 * @param apiVersion the value of {@code client-api-version}; null for none
 * @param requestId the value of {@code actd-request-id}; null for none
 */
public record RpcRequest(
        RpcMethod<?> method,
        Message message,
        Caller.Credentials credentials,
        @Nullable String apiVersion,
        @Nullable String requestId,
        PutMetadata putMetadata,
        ClientType clientType) {
    private static final Map<Class<?>, RpcMethod<?>> METHODS = FlagValues.defaultMethods().all().stream()
            .collect(Collectors.toMap(
                    method -> method.prototype().getClass(), method -> method, (first, later) -> first));

    /** Returns a request with all permissions, for the first method that takes this message. */
    public static RpcRequest of(Message message) {
        return of(Objects.requireNonNull(METHODS.get(message.getClass())), message);
    }

    /** Returns a request with all permissions. */
    public static RpcRequest of(RpcMethod<?> method, Message message) {
        return new RpcRequest(
                method, message, Caller.MEMBER.credentials(), null, null, PutMetadata.NONE, ClientType.OTHER);
    }

    /** Returns a copy with the permissions of this user. */
    public RpcRequest as(String name) {
        return with(new Caller.Credentials.Trusted(new AuthInfo(name, 0)), apiVersion);
    }

    /** Returns a copy of a client that has no certificate, and sends this token; null for none. */
    public RpcRequest withToken(@Nullable String token) {
        return with(new Caller.Credentials.Presented(token), apiVersion);
    }

    /** Returns a copy with this {@code client-api-version}. */
    public RpcRequest withApiVersion(String version) {
        return with(credentials, version);
    }

    private RpcRequest with(Caller.Credentials other, @Nullable String version) {
        return new RpcRequest(method, message, other, version, requestId, putMetadata, clientType);
    }

    /** Returns a copy with this request ID. */
    public RpcRequest withId(String id) {
        return new RpcRequest(method, message, credentials, apiVersion, id, putMetadata, clientType);
    }

    /** Returns a copy that asks for a TTL or a sequential key. */
    public RpcRequest with(PutMetadata metadata) {
        return new RpcRequest(method, message, credentials, apiVersion, requestId, metadata, clientType);
    }

    /** Returns a copy that a member refuses if it cannot serve it, because its client then tries another member. */
    public RpcRequest withFailover() {
        return new RpcRequest(method, message, credentials, apiVersion, requestId, putMetadata, ClientType.ACTD);
    }
}
