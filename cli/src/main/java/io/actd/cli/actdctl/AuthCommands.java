package io.actd.cli.actdctl;

import io.actd.cli.rpc.RpcException;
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
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {AuthCommands.Enable.class, AuthCommands.Disable.class, AuthCommands.Status.class})
final class AuthCommands extends CommandGroup {
    @Command(name = "enable", description = "Enables authentication. The user root must exist.")
    static final class Enable extends ClientCommand {
        @Override
        int run() {
            requireWords(0, 0, "auth enable command does not accept any arguments");
            AuthEnableResponse answer;
            try {
                answer = ask(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
            } catch (RpcException e) {
                if (!e.text().equals("etcdserver: root user does not have root role")) throw e;
                giveRole(); // spec CT-22
                answer = ask(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
            }
            return done(answer, answer.getHeader(), "Authentication Enabled");
        }

        private void giveRole() {
            try {
                ask(
                        AuthGrpc.getRoleAddMethod(),
                        AuthRoleAddRequest.newBuilder().setName("root").build());
            } catch (RpcException e) {
                if (!e.text().equals("etcdserver: role name already exists")) throw e;
            }
            var grant = AuthUserGrantRoleRequest.newBuilder()
                    .setUser("root")
                    .setRole("root")
                    .build();
            ask(AuthGrpc.getUserGrantRoleMethod(), grant);
        }
    }

    @Command(name = "disable", description = "Disables authentication.")
    static final class Disable extends ClientCommand {
        @Override
        int run() {
            requireWords(0, 0, "auth disable command does not accept any arguments");
            var answer = ask(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
            return done(answer, answer.getHeader(), "Authentication Disabled");
        }
    }

    @Command(name = "status", description = "Prints whether authentication is enabled.")
    static final class Status extends ClientCommand {
        @Override
        int run() {
            requireWords(0, 0, "auth status command does not accept any arguments");
            requireFormat("simple", "json", "protobuf");
            var answer = ask(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
            return show(
                    answer,
                    () -> line("Authentication Status: " + answer.getEnabled() + "\nAuthRevision: "
                            + answer.getAuthRevision()),
                    null);
        }
    }
}
