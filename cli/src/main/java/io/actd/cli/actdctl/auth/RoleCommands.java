package io.actd.cli.actdctl.auth;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoText;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthRoleGetResponse;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.auth.Permission;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "role",
        description = "Manages roles and their permissions.",
        subcommands = {
            RoleCommands.Add.class,
            RoleCommands.Delete.class,
            RoleCommands.Get.class,
            RoleCommands.ListCommand.class,
            RoleCommands.GrantPermission.class,
            RoleCommands.RevokePermission.class
        })
public final class RoleCommands extends CommandGroup {
    private static final ByteString OPEN_END = ByteString.copyFrom(new byte[] {0});

    static void printRole(ClientCommand command, String role, AuthRoleGetResponse response) {
        command.println("Role " + role);
        if (!response.getRight().isEmpty()) command.println("Right: " + response.getRight());
        command.println("KV Read:");
        print(command, response, Permission.Type.READ);
        command.println("KV Write:");
        print(command, response, Permission.Type.WRITE);
    }

    private static void print(ClientCommand command, AuthRoleGetResponse response, Permission.Type type) {
        for (var permission : response.getPermList()) {
            if (permission.getPermType() != type && permission.getPermType() != Permission.Type.READWRITE) continue;
            var key = permission.getKey();
            var end = permission.getRangeEnd();
            boolean prefix = !key.isEmpty()
                    && end.equals(ClientCommand.Range.ofPrefix(key).end());
            command.println("\t" + (end.isEmpty() ? key.toStringUtf8() : rangeText(key, end))
                    + (prefix ? " (prefix " + key.toStringUtf8() + ")" : ""));
        }
    }

    private static String rangeText(ByteString key, ByteString end) {
        return "[" + key.toStringUtf8() + ", " + (end.equals(OPEN_END) ? "<open ended>" : end.toStringUtf8() + ")");
    }

    private abstract static class PermissionCommand extends ClientCommand {
        @Option(names = "--prefix", description = "selects all keys with this prefix")
        boolean prefix;

        @Option(names = "--from-key", description = "selects all keys greater than or equal to this key")
        boolean fromKey;

        final Range range(List<String> keys) {
            if (keys.size() > 1 && (prefix || fromKey)) {
                throw badArguments("unexpected endkey argument with " + (prefix ? "--prefix" : "--from-key") + " flag");
            }
            if (prefix && fromKey) throw badArguments("--from-key and --prefix flags are mutually exclusive");
            return Range.of(keys, prefix, fromKey);
        }
    }

    @Command(name = "add", customSynopsis = "NAME", description = "Adds a role.")
    static final class Add extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(1, 1, "role add command requires role name as its argument");
            var request =
                    AuthRoleAddRequest.newBuilder().setName(args.getFirst()).build();
            var response = call(AuthGrpc.getRoleAddMethod(), request);
            printHeaderOnly(response, "Role " + args.getFirst() + " created");
        }
    }

    @Command(name = "delete", customSynopsis = "NAME", description = "Deletes a role.")
    static final class Delete extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(1, 1, "role delete command requires role name as its argument");
            var request =
                    AuthRoleDeleteRequest.newBuilder().setRole(args.getFirst()).build();
            var response = call(AuthGrpc.getRoleDeleteMethod(), request);
            printHeaderOnly(response, "Role " + args.getFirst() + " deleted");
        }
    }

    @Command(name = "get", customSynopsis = "NAME", description = "Prints the permissions and the right of a role.")
    static final class Get extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(1, 1, "role get command requires role name as its argument");
            requireFormat("simple", "json", "protobuf", "fields");
            var request =
                    AuthRoleGetRequest.newBuilder().setRole(args.getFirst()).build();
            var response = call(AuthGrpc.getRoleGetMethod(), request);
            printFormatted(response, () -> printRole(this, args.getFirst(), response), () -> {
                if (!response.getRight().isEmpty()) printField("Right", GoText.quote(response.getRightBytes()));
                for (var permission : response.getPermList()) {
                    println("\"PermType\" :  " + permission.getPermType());
                    printField("Key", GoText.quote(permission.getKey()));
                    printField("RangeEnd", GoText.quote(permission.getRangeEnd()));
                }
            });
        }
    }

    @Command(name = "list", description = "Lists all roles.")
    static final class ListCommand extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "role list command requires no arguments");
            requireFormat("simple", "json", "protobuf", "fields");
            var response = call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
            printFormatted(
                    response,
                    () -> response.getRolesList().forEach(this::println),
                    () -> printField(
                            "Roles",
                            response.getRolesList().stream().map(GoText::quote).collect(Collectors.joining(" "))));
        }
    }

    @Command(
            name = "grant-permission",
            customSynopsis = "ROLE read|write|readwrite KEY [END]",
            description = "Grants a permission to a role.",
            footer = {"", "Example:", "  actdctl role grant-permission reader read config/ --prefix"})
    static final class GrantPermission extends PermissionCommand {
        private static final Map<String, Permission.Type> TYPES = Map.of(
                "read", Permission.Type.READ, "write", Permission.Type.WRITE, "readwrite", Permission.Type.READWRITE);

        @Override
        protected void run() {
            requireArgs(
                    3, 4, "role grant command requires role name, permission type, and key [endkey] as its argument");
            var type = TYPES.get(args.get(1).toLowerCase(Locale.ROOT));
            if (type == null) throw badArguments("invalid permission type: " + args.get(1));
            var range = range(args.subList(2, args.size()));
            var permission = Permission.newBuilder()
                    .setPermType(type)
                    .setKey(range.key())
                    .setRangeEnd(range.end());
            var request = AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(args.getFirst())
                    .setPerm(permission);
            var response = call(AuthGrpc.getRoleGrantPermissionMethod(), request.build());
            printHeaderOnly(response, "Role " + args.getFirst() + " updated");
        }
    }

    @Command(
            name = "revoke-permission",
            customSynopsis = "ROLE KEY [END]",
            description = "Revokes a permission from a role.")
    static final class RevokePermission extends PermissionCommand {
        @Override
        protected void run() {
            requireArgs(2, 3, "role revoke-permission command requires role name and key [endkey] as its argument");
            var role = args.getFirst();
            var range = range(args.subList(1, args.size()));
            var request = AuthRoleRevokePermissionRequest.newBuilder()
                    .setRole(role)
                    .setKey(range.key())
                    .setRangeEnd(range.end());
            var response = call(AuthGrpc.getRoleRevokePermissionMethod(), request.build());
            var what = range.end().isEmpty()
                    ? "key " + range.key().toStringUtf8()
                    : "range " + rangeText(range.key(), range.end());
            printHeaderOnly(response, "Permission of " + what + " is revoked from role " + role);
        }
    }
}
