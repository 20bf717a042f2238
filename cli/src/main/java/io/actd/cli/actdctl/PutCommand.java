package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.cli.common.CommandException;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "put",
        description = "Puts a key: put KEY VALUE. Reads the value from standard input if it is omitted.",
        footer = {"", "Examples:", "  actdctl put greeting hello", "  actdctl put config < config.json"})
final class PutCommand extends ClientCommand {

    @Option(names = "--lease", description = "ID of the lease to attach, in hexadecimal")
    String lease = "0";

    @Option(names = "--prev-kv", description = "prints the previous key-value")
    boolean prevKv;

    @Option(names = "--ignore-value", description = "keeps the current value")
    boolean ignoreValue;

    @Option(names = "--ignore-lease", description = "keeps the current lease")
    boolean ignoreLease;

    PutRequest request(boolean mayRead) {
        if (args.isEmpty()) throw missing();
        if (ignoreValue && args.size() > 1)
            throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
        var request = PutRequest.newBuilder()
                .setKey(bytes(args.getFirst()))
                .setPrevKv(prevKv)
                .setIgnoreValue(ignoreValue)
                .setIgnoreLease(ignoreLease);
        if (!ignoreValue && args.size() == 1 && !mayRead) throw missing();
        if (!ignoreValue) request.setValue(args.size() > 1 ? bytes(args.get(1)) : piped());
        long id = GoText.number(
                lease, 16, true, "bad lease ID (", "), expecting ID in Hex", CommandException.BAD_ARGUMENTS);
        return request.setLease(id).build();
    }

    private static RuntimeException missing() {
        return badArguments("put command needs 1 argument and input from stdin or 2 arguments");
    }

    private static ByteString piped() {
        try {
            var input = ByteString.readFrom(System.in);
            if (input.isEmpty()) throw missing();
            return input;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    int run() {
        requireFormat("simple", "json", "protobuf", "fields");
        return print(call(KVGrpc.getPutMethod(), request(true)));
    }

    int print(PutResponse response) {
        return printFormatted(
                response,
                () -> {
                    println("OK");
                    if (response.hasPrevKv()) printKeyValue(response.getPrevKv(), false);
                },
                () -> {
                    printFields(response.getHeader());
                    if (response.hasPrevKv()) printFields("Prev", response.getPrevKv());
                });
    }
}
