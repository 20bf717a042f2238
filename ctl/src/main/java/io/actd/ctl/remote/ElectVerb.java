package io.actd.ctl.remote;

import io.actd.ctl.cli.Failure;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "elect",
        description =
                "Takes part in an election and leads until it is interrupted: elect NAME PROPOSAL. Or follows one: elect -l NAME.")
final class ElectVerb extends Verb {
    private static final long TTL_SECONDS = 60;

    @Option(
            names = {"-l", "--listen"},
            description = "prints who leads, each time it changes")
    boolean listen;

    @Override
    int run() {
        requireWords(1, 2, "elect takes one election name argument and an optional proposal argument");
        if (words.size() == 1 && !listen) throw bad("no proposal argument but -l not set");
        requireFormat("simple", "json", "protobuf", "fields");
        if (listen) {
            while (true) follow();
        }
        var line = new Line(remote(), words.get(0), words.get(1), TTL_SECONDS);
        var leads = LockVerb.leaveWhenInterrupted(line, remote());
        line.awaitTurn();
        leads.set(true);
        shown(line.own());
        line.awaitExpiry();
        throw Failure.error("elect: session expired");
    }

    private void shown(RangeResponse leader) {
        var get = new GetVerb();
        get.spec = spec;
        get.print(leader);
        flush();
    }

    /** Prints the present leader and waits until it stops leading; without a leader it waits for a change. */
    private void follow() {
        var prefix = bytes(words.getFirst() + "/");
        var oldest = RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(prefixEnd(prefix))
                .setSortTarget(SortTarget.CREATE)
                .setSortOrder(SortOrder.ASCEND)
                .setLimit(1)
                .build();
        var found = ask("KV/Range", oldest, RangeResponse.parser());
        long next = found.getHeader().getRevision() + 1;
        if (found.getKvsCount() > 0) {
            shown(found);
            Line.awaitDeletion(remote(), next, found.getKvs(0).getKey());
            return;
        }
        try (var stream = remote().stream("Watch/Watch")) {
            var create = WatchCreateRequest.newBuilder()
                    .setKey(prefix)
                    .setRangeEnd(prefixEnd(prefix))
                    .setStartRevision(next);
            stream.send(WatchRequest.newBuilder().setCreateRequest(create).build(), false);
            for (var answer = stream.next(WatchResponse.parser(), Long.MAX_VALUE);
                    answer != null && answer.getEventsCount() == 0 && !answer.getCanceled();
                    answer = stream.next(WatchResponse.parser(), Long.MAX_VALUE)) {}
        }
    }
}
