package io.actd.cli.actdctl.cluster;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.MemberNames;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.StatusRequest;
import picocli.CommandLine.Command;

@Command(
        name = "move-leader",
        customSynopsis = "NAME|ID",
        description = "Transfers leadership to another member. The leader must be among the endpoints.")
public final class MoveLeaderCommand extends ClientCommand {
    @Override
    protected void run() {
        requireArgs(1, 1, "move-leader command needs 1 argument");
        requireFormat("simple", "json", "protobuf");
        var settings = flags().settings();
        var advice = "";
        for (var endpoint : settings.endpoints()) {
            try (var client = new RpcClient(settings.withEndpoint(endpoint))) {
                var status = client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
                long id = status.getHeader().getMemberId();
                if (status.getIsLearner()) continue; // it does not list members (spec M-14)
                var names = MemberNames.read(client);
                long target = names.id(args.getFirst(), "", "");
                if (status.getLeader() != id) {
                    if (status.getLeader() != 0) {
                        advice = "\nAdd the leader, " + names.text(status.getLeader()) + ", to --endpoints.";
                    }
                    continue;
                }
                var request = MoveLeaderRequest.newBuilder().setTargetID(target).build();
                var response = client.call(MaintenanceGrpc.getMoveLeaderMethod(), request);
                var text = "Leadership transferred from " + Long.toHexString(id) + " to " + Long.toHexString(target);
                printNote(() -> "The leader is now " + names.text(target) + ".");
                printFormatted(response, () -> println(text));
                return;
            }
        }
        throw badArguments("no leader endpoint given at [" + String.join(" ", flags().endpoints()) + "]" + advice);
    }
}
