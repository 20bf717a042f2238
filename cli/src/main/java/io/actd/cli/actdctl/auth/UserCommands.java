package io.actd.cli.actdctl.auth;

import io.actd.extensions.api.SavedText;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserGetResponse;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.auth.UserAddOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "user",
        description = "Manages users.",
        subcommands = {
            UserCommands.Add.class,
            UserCommands.Delete.class,
            UserCommands.Get.class,
            UserCommands.ListCommand.class,
            UserCommands.Passwd.class,
            UserCommands.GrantRole.class,
            UserCommands.RevokeRole.class
        })
public final class UserCommands extends CommandGroup {
    private abstract static class PasswordCommand extends ClientCommand {
        @Option(
                names = "--interactive",
                defaultValue = "true",
                fallbackValue = "true",
                description = "prompts for the password; =false reads it from standard input")
        boolean interactive = true;

        final String readPassword(String user) {
            var passwords = flags().passwords;
            return checked(interactive ? passwords.readNew(user) : passwords.readLine());
        }

        /** Refuses a new password with characters that its user would not type at the login. */
        static String checked(String password) {
            if (password.equals(SavedText.clean(password)) && !password.contains("\0")) return password;
            throw badArguments(
                    "the password has a byte order mark, a line end such as a carriage return, or a null byte:"
                            + " save its file as UTF-8 without them");
        }
    }

    @Command(
            name = "add",
            customSynopsis = "NAME[:PASSWORD]",
            description = "Adds a user. Prompts for a missing password.")
    static final class Add extends PasswordCommand {
        @Option(names = "--new-user-password", description = "password of the new user")
        String newPassword = "";

        @Option(names = "--no-password", description = "creates a user that authenticates only by certificate")
        boolean noPassword;

        @Override
        protected void run() {
            requireArgs(1, 1, "user add command requires user name as its argument");
            requireFormat("simple", "json", "protobuf", "fields");
            var name = args.getFirst();
            var request = AuthUserAddRequest.newBuilder()
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(noPassword));
            int colon = name.indexOf(':');
            if (noPassword) {
                if (!newPassword.isEmpty()) {
                    printError("Warning: --new-user-password is ignored with --no-password");
                }
                request.setName(name);
            } else if (!newPassword.isEmpty()) {
                request.setName(name).setPassword(checked(newPassword));
            } else if (colon >= 0) {
                if (colon == 0) throw badArguments("empty user name is not allowed");
                request.setName(name.substring(0, colon)).setPassword(checked(name.substring(colon + 1)));
            } else {
                request.setName(name).setPassword(readPassword(name));
            }
            var response = call(AuthGrpc.getUserAddMethod(), request.build());
            printHeaderOnly(response, "User " + request.getName() + " created");
        }
    }

    @Command(name = "delete", customSynopsis = "NAME", description = "Deletes a user.")
    static final class Delete extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(1, 1, "user delete command requires user name as its argument");
            var request =
                    AuthUserDeleteRequest.newBuilder().setName(args.getFirst()).build();
            var response = call(AuthGrpc.getUserDeleteMethod(), request);
            printHeaderOnly(response, "User " + args.getFirst() + " deleted");
        }
    }

    @Command(name = "get", customSynopsis = "NAME", description = "Prints the roles of a user.")
    static final class Get extends ClientCommand {
        @Option(names = "--detail", description = "also prints the permissions of each role")
        boolean detail;

        @Override
        protected void run() {
            requireArgs(1, 1, "user get command requires user name as its argument");
            requireFormat("simple", "json", "protobuf");
            var name = args.getFirst();
            var response = call(
                    AuthGrpc.getUserGetMethod(),
                    AuthUserGetRequest.newBuilder().setName(name).build());
            if (!detail) {
                printFormatted(response, () -> println("User: " + name + "\nRoles:" + spaced(response)));
                return;
            }
            println("User: " + name);
            for (var role : response.getRolesList()) {
                println("");
                var found = call(
                        AuthGrpc.getRoleGetMethod(),
                        AuthRoleGetRequest.newBuilder().setRole(role).build());
                printFormatted(found, () -> RoleCommands.printRole(this, role, found));
            }
        }

        private static String spaced(AuthUserGetResponse response) {
            return response.getRolesCount() == 0 ? "" : " " + String.join(" ", response.getRolesList());
        }
    }

    @Command(name = "list", description = "Lists all users.")
    static final class ListCommand extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "user list command requires no arguments");
            requireFormat("simple", "json", "protobuf");
            var response = call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
            printFormatted(response, () -> response.getUsersList().forEach(this::println));
        }
    }

    @Command(name = "passwd", customSynopsis = "NAME", description = "Changes the password of a user.")
    static final class Passwd extends PasswordCommand {
        @Override
        protected void run() {
            requireArgs(1, 1, "user passwd command requires user name as its argument");
            var name = args.getFirst();
            var request =
                    AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(readPassword(name));
            var response = call(AuthGrpc.getUserChangePasswordMethod(), request.build());
            printHeaderOnly(response, "Password updated");
        }
    }

    @Command(name = "grant-role", customSynopsis = "USER ROLE", description = "Grants a role to a user.")
    static final class GrantRole extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(2, 2, "user grant command requires user name and role name as its argument");
            var request = AuthUserGrantRoleRequest.newBuilder()
                    .setUser(args.get(0))
                    .setRole(args.get(1))
                    .build();
            var response = call(AuthGrpc.getUserGrantRoleMethod(), request);
            printHeaderOnly(response, "Role " + args.get(1) + " is granted to user " + args.get(0));
        }
    }

    @Command(name = "revoke-role", customSynopsis = "USER ROLE", description = "Revokes a role from a user.")
    static final class RevokeRole extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(2, 2, "user revoke-role requires user name and role name as its argument");
            var request = AuthUserRevokeRoleRequest.newBuilder()
                    .setName(args.get(0))
                    .setRole(args.get(1))
                    .build();
            var response = call(AuthGrpc.getUserRevokeRoleMethod(), request);
            printHeaderOnly(response, "Role " + args.get(1) + " is revoked from user " + args.get(0));
        }
    }
}
