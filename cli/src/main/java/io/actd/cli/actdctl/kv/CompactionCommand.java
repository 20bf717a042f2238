package io.actd.cli.actdctl.kv;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.GoText;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "compaction",
        customSynopsis = "REVISION",
        aliases = "compact",
        description = "Discards the history before a revision.")
public final class CompactionCommand extends ClientCommand {
    @Option(names = "--physical", description = "waits until the old revisions are physically removed")
    boolean physical;

    @Override
    protected void run() {
        requireArgs(1, 1, "compaction command needs 1 argument");
        long revision = GoText.number(args.getFirst(), 10, true, "", "", 1);
        var request = CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical);
        var timeout = physical ? Duration.ZERO : flags().timeout();
        client().call(KVGrpc.getCompactMethod(), request.build(), timeout);
        println("compacted revision " + revision);
    }
}
