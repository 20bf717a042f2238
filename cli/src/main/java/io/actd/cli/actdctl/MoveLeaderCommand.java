package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.rpc.RpcClient;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.StatusRequest;
import picocli.CommandLine.Command;

@Command(
        name = "move-leader",
        description = "Transfers leadership to another member: move-leader ID. The leader must be among the endpoints.")
final class MoveLeaderCommand extends ClientCommand {
    @Override
    int run() {
        requireWords(1, 1, "move-leader command needs 1 argument");
        requireFormat("simple", "json", "protobuf");
        long target = GoText.number(words.getFirst(), 16, false, "", "", CommandException.BAD_ARGUMENTS);
        var settings = flags().settings();
        for (var endpoint : settings.endpoints()) {
            try (var remote = new RpcClient(settings.at(endpoint))) {
                var status = remote.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
                long id = status.getHeader().getMemberId();
                if (status.getLeader() != id) continue;
                var request = MoveLeaderRequest.newBuilder().setTargetID(target).build();
                var answer = remote.call(MaintenanceGrpc.getMoveLeaderMethod(), request);
                var text = "Leadership transferred from " + Long.toHexString(id) + " to " + Long.toHexString(target);
                return show(answer, () -> line(text), null);
            }
        }
        throw bad("no leader endpoint given at [" + String.join(" ", flags().endpoints) + "]");
    }
}
