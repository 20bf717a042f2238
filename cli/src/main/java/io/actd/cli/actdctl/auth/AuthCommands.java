package io.actd.cli.actdctl.auth;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthEnableResponse;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import picocli.CommandLine.Command;

@Command(
        name = "auth",
        description = "Enables and disables authentication.",
        subcommands = {AuthCommands.Enable.class, AuthCommands.Disable.class, AuthCommands.Status.class})
public final class AuthCommands extends CommandGroup {
    @Command(name = "enable", description = "Enables authentication. The user root must exist.")
    static final class Enable extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "auth enable command does not accept any arguments");
            AuthEnableResponse response;
            try {
                response = call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
            } catch (RpcException e) {
                if (!e.is(EtcdError.ROOT_ROLE_MISSING)) throw e;
                grantRootRole(); // spec CT-22
                response = call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
            }
            printHeaderOnly(response, "Authentication Enabled");
        }

        private void grantRootRole() {
            try {
                call(
                        AuthGrpc.getRoleAddMethod(),
                        AuthRoleAddRequest.newBuilder().setName("root").build());
            } catch (RpcException e) {
                if (!e.is(EtcdError.ROLE_EXISTS)) throw e;
            }
            var grant = AuthUserGrantRoleRequest.newBuilder()
                    .setUser("root")
                    .setRole("root")
                    .build();
            call(AuthGrpc.getUserGrantRoleMethod(), grant);
        }
    }

    @Command(name = "disable", description = "Disables authentication.")
    static final class Disable extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "auth disable command does not accept any arguments");
            var response = call(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
            printHeaderOnly(response, "Authentication Disabled");
        }
    }

    @Command(name = "status", description = "Prints whether authentication is enabled.")
    static final class Status extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "auth status command does not accept any arguments");
            requireFormat("simple", "json", "protobuf");
            var response = call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
            printFormatted(
                    response,
                    () -> println("Authentication Status: " + response.getEnabled() + "\nAuthRevision: "
                            + response.getAuthRevision()));
        }
    }
}
