package io.actd.cli.actdctl;

import io.actd.cli.common.CommandGroup;
import io.actd.protocol.api.DowngradeRequest;
import io.actd.protocol.api.DowngradeRequest.DowngradeAction;
import io.actd.protocol.api.MaintenanceGrpc;
import picocli.CommandLine.Command;

@Command(
        name = "downgrade",
        description = "Downgrades the cluster version.",
        subcommands = {DowngradeCommands.Validate.class, DowngradeCommands.Enable.class, DowngradeCommands.Cancel.class
        })
final class DowngradeCommands extends CommandGroup {
    private abstract static class Step extends ClientCommand {
        final int run(DowngradeAction action, String name, boolean wantsVersion) {
            if (wantsVersion && args.isEmpty()) throw badArguments("TARGET_VERSION not provided");
            if (args.size() > (wantsVersion ? 1 : 0)) throw badArguments("too many arguments");
            requireFormat("simple", "json", "protobuf");
            var request = DowngradeRequest.newBuilder().setAction(action);
            if (wantsVersion) request.setVersion(args.getFirst());
            var response = call(MaintenanceGrpc.getDowngradeMethod(), request.build());
            return printFormatted(
                    response,
                    () -> println("Downgrade " + name + " success, cluster version " + response.getVersion()),
                    null);
        }
    }

    @Command(name = "validate", description = "Checks whether a downgrade is possible: validate X.Y.")
    static final class Validate extends Step {
        @Override
        int run() {
            return run(DowngradeAction.VALIDATE, "validate", true);
        }
    }

    @Command(
            name = "enable",
            description = "Starts a downgrade, which admits members of the target version: enable X.Y.")
    static final class Enable extends Step {
        @Override
        int run() {
            return run(DowngradeAction.ENABLE, "enable", true);
        }
    }

    @Command(name = "cancel", description = "Cancels a downgrade in progress.")
    static final class Cancel extends Step {
        @Override
        int run() {
            return run(DowngradeAction.CANCEL, "cancel", false);
        }
    }
}
