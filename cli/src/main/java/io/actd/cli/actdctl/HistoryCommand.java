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
        description =
                "Prints the uncompacted versions of a key, newest first: history KEY.",
        footer = {"", "Example:", "  actdctl history greeting --limit 5"})
final class HistoryCommand extends ClientCommand {
    @Option(names = "--limit", description = "maximum number of results")
    long limit = Long.MAX_VALUE;

    @Override
    int run() {
        requireWords(1, 1, "history needs one argument: the key");
        requireFormat("simple", "json");
        long before = 0;
        for (long shown = 0; shown < limit; shown++) {
            var pair = at(before);
            if (pair == null) break;
            if (format().equals("json")) {
                line(GoJson.of(pair));
            } else {
                line("revision " + pair.getModRevision() + ", version " + pair.getVersion());
                bytes(pair.getValue());
            }
            before = pair.getModRevision() - 1;
            // Version 1 is the first value since the key was created. No range request can find the versions before a
            // deletion.
            if (pair.getVersion() == 1) break;
        }
        return 0;
    }

    private @Nullable KeyValue at(long revision) {
        try {
            var request =
                    RangeRequest.newBuilder().setKey(bytes(words.getFirst())).setRevision(revision);
            var found = ask(KVGrpc.getRangeMethod(), request.build());
            return found.getKvsCount() == 0 ? null : found.getKvs(0);
        } catch (RpcException e) {
            if (revision > 0 && e.text().contains("compacted")) return null;
            throw e;
        }
    }
}
