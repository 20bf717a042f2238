package io.actd.cli.actdctl;

import io.actd.cli.rpc.RpcException;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "history",
        description = "Prints the uncompacted versions of a key, newest first: history KEY.",
        footer = {"", "Example:", "  actdctl history greeting --limit 5"})
final class HistoryCommand extends ClientCommand {
    @Option(names = "--limit", description = "maximum number of results")
    long limit = Long.MAX_VALUE;

    @Override
    int run() {
        requireArgs(1, 1, "history needs one argument: the key");
        requireFormat("simple", "json");
        long before = 0;
        for (long printed = 0; printed < limit; printed++) {
            var kv = at(before);
            if (kv == null) break;
            if (format().equals("json")) {
                println(GoJson.of(kv));
            } else {
                println("revision " + kv.getModRevision() + ", version " + kv.getVersion());
                bytes(kv.getValue());
            }
            before = kv.getModRevision() - 1;
            // Version 1 is the first value since the key was created. No range request can find the versions before a
            // deletion.
            if (kv.getVersion() == 1) break;
        }
        return 0;
    }

    private @Nullable KeyValue at(long revision) {
        try {
            var request =
                    RangeRequest.newBuilder().setKey(bytes(args.getFirst())).setRevision(revision);
            var found = call(KVGrpc.getRangeMethod(), request.build());
            return found.getKvsCount() == 0 ? null : found.getKvs(0);
        } catch (RpcException e) {
            if (revision > 0 && e.text().contains("compacted")) return null;
            throw e;
        }
    }
}
