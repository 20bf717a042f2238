package io.actd.cli.actdctl.kv;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.requestid.tool.RequestIdOption;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.KVGrpc;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "del", customSynopsis = "KEY [END]", description = "Deletes a key or a range of keys.")
public final class DelCommand extends ClientCommand {
    private static final long WARNING_DELAY_MILLIS = 2000;

    @Option(names = "--prefix", description = "selects all keys with this prefix")
    boolean prefix;

    @Option(names = "--from-key", description = "selects all keys greater than or equal to this key")
    boolean fromKey;

    @Option(names = "--prev-kv", description = "prints the deleted key-values")
    boolean prevKv;

    @Option(names = "--range", description = "deletes a range without the 2-second delay")
    boolean range;

    @Mixin
    RequestIdOption requestId = new RequestIdOption();

    DeleteRangeRequest request() {
        requireArgs(1, 2, "del command needs one argument as key and an optional argument as range_end");

        var keys = Range.of(args, prefix, fromKey);
        return DeleteRangeRequest.newBuilder()
                .setKey(keys.key())
                .setRangeEnd(keys.end())
                .setPrevKv(prevKv)
                .build();
    }

    @Override
    protected void run() throws InterruptedException {
        requireFormat("simple", "json", "protobuf", "fields");
        var request = request();
        if (args.size() > 1 && !range) warnAndWait();
        requestId.applyTo(this);
        print(call(KVGrpc.getDeleteRangeMethod(), request));
    }

    private void warnAndWait() throws InterruptedException {
        printError("Warning: Keys between \"" + args.get(0) + "\" and \"" + args.get(1)
                + "\" will be deleted. Please interrupt"
                + " the command within next 2 seconds to cancel. You can provide `--range` flag to avoid the delay.");
        Thread.sleep(WARNING_DELAY_MILLIS);
    }

    void print(DeleteRangeResponse response) {
        printFormatted(
                response,
                () -> {
                    println(response.getDeleted());
                    response.getPrevKvsList().forEach(kv -> printKeyValue(kv, false));
                },
                () -> {
                    printField("Deleted", response.getDeleted());
                    response.getPrevKvsList().forEach(kv -> printFields("Prev", kv));
                });
    }
}
