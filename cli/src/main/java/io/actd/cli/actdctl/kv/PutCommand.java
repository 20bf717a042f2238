package io.actd.cli.actdctl.kv;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.requestid.tool.RequestIdOption;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.SequentialKeys;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.QuotaListRequest;
import io.grpc.Status.Code;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "put",
        customSynopsis = "KEY [VALUE]",
        description = "Puts a key. Reads the value from standard input if it is omitted.",
        footer = {
            "",
            "Examples:",
            "  actdctl put greeting hello",
            "  actdctl put config < config.json",
            "  actdctl put cache/rates 1.07 --ttl 30s",
            "  actdctl put jobs/ resize --sequential"
        })
public final class PutCommand extends ClientCommand {

    @Option(names = "--lease", description = "ID of the lease to attach, in hexadecimal")
    public String lease = "0";

    @Option(names = "--prev-kv", description = "prints the previous key-value")
    boolean prevKv;

    @Option(names = "--ignore-value", description = "keeps the current value")
    boolean ignoreValue;

    @Option(names = "--ignore-lease", description = "keeps the current lease")
    boolean ignoreLease;

    @Option(names = "--ttl", description = "deletes the key after this time, e.g. 30s or 5m (only actd)")
    @Nullable
    String ttl;

    @Option(names = "--sequential", description = "appends the revision to the key, and prints the key (only actd)")
    boolean sequential;

    @Mixin
    RequestIdOption requestId = new RequestIdOption();

    /** Returns the put for a line of a transaction, which cannot have options of its own. */
    PutRequest txnRequest() {
        if (ttl != null || sequential) throw badArguments("--ttl and --sequential are not supported in a txn");
        return request(false);
    }

    private PutRequest request(boolean mayRead) {
        if (args.isEmpty()) throw missing();
        if (ignoreValue && args.size() > 1) {
            throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
        }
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
    protected void run() {
        requireFormat("simple", "json", "protobuf", "fields");
        var request = request(true);
        var headers = new ArrayList<String>();
        if (ttl != null) headers.addAll(List.of(PutMetadata.TTL, Long.toString(GoText.ttlSeconds(ttl))));
        if (sequential) headers.addAll(List.of(PutMetadata.SEQUENTIAL, "true"));
        if (!headers.isEmpty()) requireActd();
        requestId.applyTo(this);
        var response = client().call(
                        KVGrpc.getPutMethod(),
                        request,
                        client().settings().callTimeout(),
                        headers.toArray(String[]::new));
        long revision = response.getHeader().getRevision();
        if (sequential) {
            print(response, () -> bytes(SequentialKeys.name(request, revision).getKey()));
        } else {
            print(response);
        }
    }

    /** etcd would ignore the metadata and write a plain key. Only actd knows the extension service. */
    private void requireActd() {
        try {
            call(ExtensionGrpc.getQuotaListMethod(), QuotaListRequest.getDefaultInstance());
        } catch (RpcException e) {
            if (e.code() == Code.UNIMPLEMENTED) {
                throw CommandException.error("the server does not support --ttl and --sequential: they need actd");
            }
            // The put itself waits until a new cluster has decided its version.
            if (!e.is(EtcdError.NOT_CAPABLE)) throw e;
        }
    }

    void print(PutResponse response) {
        print(response, () -> println("OK"));
    }

    private void print(PutResponse response, Runnable firstLine) {
        printFormatted(
                response,
                () -> {
                    firstLine.run();
                    if (response.hasPrevKv()) printKeyValue(response.getPrevKv(), false);
                },
                () -> {
                    if (response.hasPrevKv()) printFields("Prev", response.getPrevKv());
                });
    }
}
