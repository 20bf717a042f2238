package io.actd.bench;

import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;

/** The user that makes all calls when authentication is on. */
final class BenchUser {
    static final String NAME = "root";
    private static final String PASSWORD = "benchmark";

    private BenchUser() {}

    static void enable(ServerUnderTest target) {
        try (var client = target.client(1)) {
            client.await(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder()
                            .setName(NAME)
                            .setPassword(PASSWORD)
                            .build());
            client.await(
                    AuthGrpc.getRoleAddMethod(),
                    AuthRoleAddRequest.newBuilder().setName(NAME).build());
            client.await(
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder()
                            .setUser(NAME)
                            .setRole(NAME)
                            .build());
            client.await(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
        }
    }

    /** Logs in and returns a new token. */
    static String login(ServerUnderTest target) {
        try (var client = target.client(1)) {
            var login = AuthenticateRequest.newBuilder()
                    .setName(NAME)
                    .setPassword(PASSWORD)
                    .build();
            return client.await(AuthGrpc.getAuthenticateMethod(), login).getToken();
        }
    }
}
