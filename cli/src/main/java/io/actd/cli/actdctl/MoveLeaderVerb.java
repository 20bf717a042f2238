package io.actd.cli.actdctl;

import io.actd.cli.common.Failure;
import io.actd.cli.rpc.Remote;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.StatusRequest;
import picocli.CommandLine.Command;

@Command(
        name = "move-leader",
        description = "Lets another member lead: move-leader ID. The leader must be among the endpoints.")
final class MoveLeaderVerb extends Verb {
    @Override
    int run() {
        requireWords(1, 1, "move-leader command needs 1 argument");
        requireFormat("simple", "json", "protobuf");
        long target = GoText.number(words.getFirst(), 16, false, "", "", Failure.BAD_ARGUMENTS);
        var settings = flags().settings();
        for (var endpoint : settings.endpoints()) {
            try (var remote = new Remote(settings.at(endpoint))) {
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
