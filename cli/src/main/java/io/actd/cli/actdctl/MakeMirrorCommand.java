package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.cli.common.CommandException;
import io.actd.node.rpc.RpcClient;
import io.actd.node.rpc.TlsOptions;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.kv.Range;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "make-mirror",
        description = "Copies all keys to another cluster, then mirrors every change: make-mirror ENDPOINT.",
        footer = {"", "Example:", "  actdctl make-mirror --prefix config/ 10.1.0.1:2379"})
final class MakeMirrorCommand extends ClientCommand {
    private static final long PROGRESS_INTERVAL_MILLIS = 30_000;

    @Option(names = "--prefix", description = "mirrors only keys with this prefix")
    String prefix = "";

    @Option(names = "--rev", description = "skips the initial copy, and mirrors changes from this revision")
    long revision;

    @Option(names = "--dest-prefix", description = "replaces --prefix in the destination")
    String destPrefix = "";

    @Option(names = "--no-dest-prefix", description = "strips --prefix in the destination")
    boolean noDestPrefix;

    @Option(names = "--max-txn-ops", description = "maximum operations per transaction (default 128)")
    int maxOps = 128;

    @Option(names = "--dest-cert", description = "client certificate for the destination")
    @Nullable
    Path destCert;

    @Option(names = "--dest-key", description = "private key of the client certificate")
    @Nullable
    Path destKey;

    @Option(names = "--dest-cacert", description = "CA bundle for verifying the destination")
    @Nullable
    Path destCacert;

    @Option(
            names = "--dest-insecure-transport",
            defaultValue = "true",
            fallbackValue = "true",
            description = "uses plaintext for a destination without a scheme (default true)")
    boolean destInsecure = true;

    @Option(names = "--dest-user", description = "NAME[:PASSWORD] for the destination")
    String destUser = "";

    @Option(names = "--dest-password", description = "password for the destination, unless given in --dest-user")
    String destPassword = "";

    private final AtomicLong copied = new AtomicLong();
    private TxnRequest.Builder batch = TxnRequest.newBuilder();

    @Override
    int run() {
        requireArgs(1, 1, "make-mirror takes one destination argument");
        Thread.ofPlatform().daemon().name("progress").start(this::reportProgress);
        try (var destinationClient = new RpcClient(destination())) {
            long next = revision > 0 ? revision : copyAll(destinationClient) + 1;
            follow(destinationClient, next);
        }
        throw CommandException.error("the watch was closed");
    }

    private RpcClient.Settings destination() {
        var source = flags().settings();
        int colon = destUser.indexOf(':');
        boolean plain = destInsecure && destCacert == null && destCert == null;
        var endpoint =
                args.getFirst().contains("://") ? args.getFirst() : (plain ? "http://" : "https://") + args.getFirst();
        return new RpcClient.Settings(
                List.of(flags().url(endpoint)),
                new TlsOptions(destCacert, destCert, destKey, false),
                source.dialTimeout(),
                source.callTimeout(),
                colon < 0 ? destUser : destUser.substring(0, colon),
                colon < 0 ? destPassword : destUser.substring(colon + 1),
                "");
    }

    private void reportProgress() {
        try {
            while (true) {
                Thread.sleep(PROGRESS_INTERVAL_MILLIS);
                println(copied.get());
                flush();
            }
        } catch (InterruptedException e) {
            // the process is exiting
        }
    }

    private ByteString destinationKey(ByteString key) {
        if (!noDestPrefix && destPrefix.isEmpty()) return key;
        return bytes(destPrefix).concat(key.substring(bytes(prefix).size()));
    }

    /** Copies all keys of one revision page by page, and returns that revision. */
    private long copyAll(RpcClient to) {
        var request = Range.ofPrefix(prefix).get().setLimit(1000);
        while (true) {
            var page = call(KVGrpc.getRangeMethod(), request.build());
            if (request.getRevision() == 0) request.setRevision(page.getHeader().getRevision());
            for (var kv : page.getKvsList()) put(to, kv.getKey(), kv.getValue());
            send(to);
            if (!page.getMore()) return request.getRevision();
            request.setKey(page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[] {0})));
        }
    }

    private void put(RpcClient to, ByteString key, ByteString value) {
        var put = PutRequest.newBuilder().setKey(destinationKey(key)).setValue(value);
        add(to, RequestOp.newBuilder().setRequestPut(put));
    }

    private void add(RpcClient to, RequestOp.Builder operation) {
        batch.addSuccess(operation);
        if (batch.getSuccessCount() >= maxOps) send(to);
    }

    private void send(RpcClient to) {
        if (batch.getSuccessCount() == 0) return;
        to.call(KVGrpc.getTxnMethod(), batch.build());
        copied.addAndGet(batch.getSuccessCount());
        batch = TxnRequest.newBuilder();
    }

    private void follow(RpcClient to, long from) {
        try (var stream = client().stream(WatchGrpc.getWatchMethod())) {
            var create = Range.ofPrefix(prefix).watch().setStartRevision(from);
            stream.send(WatchRequest.newBuilder().setCreateRequest(create).build(), false);
            for (var response = stream.next(Long.MAX_VALUE); response != null; response = stream.next(Long.MAX_VALUE)) {
                if (response.getCanceled()) {
                    throw CommandException.error(
                            response.getCompactRevision() > 0
                                    ? EtcdError.COMPACTED.text()
                                    : response.getCancelReason());
                }
                apply(to, response);
            }
        }
    }

    /** Writes the changes of one revision in one transaction, as far as they fit. */
    private void apply(RpcClient to, WatchResponse response) {
        long last = 0;
        for (var event : response.getEventsList()) {
            var kv = event.getKv();
            if (kv.getModRevision() != last) send(to);
            last = kv.getModRevision();
            if (event.getType() == Event.EventType.PUT) {
                put(to, kv.getKey(), kv.getValue());
            } else {
                var delete = DeleteRangeRequest.newBuilder().setKey(destinationKey(kv.getKey()));
                add(to, RequestOp.newBuilder().setRequestDeleteRange(delete));
            }
        }
        send(to);
    }
}
