package io.actd.cli.actdctl.lease;

import io.actd.cli.actdctl.kv.GetCommand;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.election.CampaignRequest;
import io.actd.protocol.election.ElectionGrpc;
import io.actd.protocol.election.LeaderRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "elect",
        customSynopsis = {"NAME PROPOSAL", "--listen NAME"},
        description = "Campaigns in an election and leads until interrupted, or observes it.")
public final class ElectCommand extends ClientCommand {
    private static final long TTL_SECONDS = 60;

    @Option(
            names = {"-l", "--listen"},
            description = "observes the election and prints each new leader")
    boolean listen;

    @Override
    protected void run() throws InterruptedException {
        requireArgs(1, 2, "elect takes one election name argument and an optional proposal argument");
        if (args.size() == 1 && !listen) throw badArguments("no proposal argument but -l not set");
        requireFormat("simple", "json", "protobuf", "fields");
        if (listen) {
            observe();
            throw CommandException.error("elect: observer lost");
        }
        try (var session = new Session(client(), TTL_SECONDS, /* hasCommand= */ false)) {
            var request = CampaignRequest.newBuilder()
                    .setName(bytes(args.get(0)))
                    .setValue(bytes(args.get(1)))
                    .setLease(session.lease())
                    .build();
            var elected = session.acquire(ElectionGrpc.getCampaignMethod(), request);
            var own = session.read(elected.getLeader().getKey());
            session.hold(own.getKvs(0));
            printResponse(own);
            session.awaitEnd();
        }
        throw CommandException.error("elect: session expired");
    }

    private void printResponse(RangeResponse leader) {
        withSharedOutput(new GetCommand()).print(leader);
        flush();
    }

    /** Prints each leader and each of its proposals, until the server closes the stream. */
    private void observe() {
        try (var stream = client().stream(ElectionGrpc.getObserveMethod())) {
            stream.send(
                    LeaderRequest.newBuilder().setName(bytes(args.getFirst())).build(), true);
            while (true) {
                var leader = stream.next(Long.MAX_VALUE);
                if (leader == null) return;
                printResponse(RangeResponse.newBuilder()
                        .setHeader(leader.getHeader())
                        .addKvs(leader.getKv())
                        .build());
            }
        }
    }
}
