package io.actd.cli.actdctl.cluster;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberListRequest;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The base class of commands that call each endpoint in turn. */
abstract class PerEndpointCommand extends ClientCommand {
    @Option(names = "--cluster", description = "uses the endpoints of all cluster members")
    boolean cluster;

    /** An endpoint as the user wrote it, with a client that the caller must close. */
    record Server(String name, RpcClient client) {}

    final List<Server> servers() {
        var names = new ArrayList<String>();
        if (cluster) {
            var request = MemberListRequest.newBuilder().setLinearizable(true).build();
            for (var member : call(ClusterGrpc.getMemberListMethod(), request).getMembersList()) {
                names.addAll(member.getClientURLsList());
            }
        } else {
            names.addAll(flags().endpoints());
        }
        if (names.isEmpty()) throw CommandException.error("no endpoints");
        var settings = flags().settings();
        return names.stream()
                .distinct()
                .map(name -> new Server(name, new RpcClient(settings.withEndpoint(flags().url(name)))))
                .toList();
    }
}
