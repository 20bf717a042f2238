package io.actd.requests;

/** The kinds of clients, by what makes them try another member. See {@link Failover}. */
public enum ClientType {
    /** etcd's Go client repeats any call that fails with {@link Failover#NO_CONNECTION}. */
    ETCD_GO,
    /** actd's own clients know its errors. */
    ACTD,
    /** grpc-java repeats a refused stream once, and avoids a member only while it cannot connect to it. */
    GRPC_JAVA,
    /** Patroni stays with a member that responds with any error, and leaves one that closes the connection. */
    JSON,
    /** No way is known to move this client without failing its call. */
    OTHER;

    /** Recognizes a gRPC client by its {@code user-agent}, and by whether it has sent {@code client-api-version}. */
    public static ClientType ofGrpc(String userAgent, boolean hasApiVersion) {
        if (hasApiVersion && userAgent.contains("grpc-go/")) return ETCD_GO;
        if (userAgent.startsWith("actd")) return ACTD;
        return userAgent.startsWith("grpc-java") ? GRPC_JAVA : OTHER;
    }
}
