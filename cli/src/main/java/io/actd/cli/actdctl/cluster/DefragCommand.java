package io.actd.cli.actdctl.cluster;

import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.StatusRequest;
import java.time.Duration;
import picocli.CommandLine.Command;

@Command(name = "defrag", description = "Returns unused storage space to the file system, on each endpoint.")
public final class DefragCommand extends PerEndpointCommand {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofHours(1);
    private static final long POLL_NANOS = 1_000_000_000;

    @Override
    protected void run() {

        for (var server : servers()) {
            long started = System.nanoTime();
            var member = "etcd member[" + server.name() + "]. took ";
            try (var client = server.client()) {
                defragment(client, flags().timeoutOr(DEFAULT_TIMEOUT).toNanos());
                println("Finished defragmenting " + member + GoText.duration(System.nanoTime() - started));
            } catch (RpcException e) {
                exitStatus = CommandException.ERROR;
                printError("Failed to defragment " + member + GoText.duration(System.nanoTime() - started) + ". ("
                        + e.text() + ")");
            }
        }
    }

    /** The API reports no progress, so this shows how the unused space of the store shrinks. */
    private static void defragment(RpcClient client, long timeoutNanos) {
        long startNanos = System.nanoTime();
        try (var call = client.stream(MaintenanceGrpc.getDefragmentMethod())) {
            call.send(DefragmentRequest.getDefaultInstance(), true);
            if (call.poll(Math.min(POLL_NANOS, timeoutNanos)) != null) return;
            long unusedBytes = unusedBytes(client, 0);
            try (var progress = new ProgressBar("freeing unused space", unusedBytes)) {
                do {
                    if (System.nanoTime() - startNanos >= timeoutNanos) throw RpcException.timeout();
                    long freedBytes = Math.max(0, unusedBytes - unusedBytes(client, unusedBytes));
                    unusedBytes -= freedBytes;
                    progress.add(freedBytes);
                } while (call.poll(POLL_NANOS) == null);
            }
        }
    }

    /** Returns {@code unknown} if the member gives no status in time. etcd may not while it defragments. */
    private static long unusedBytes(RpcClient client, long unknown) {
        try {
            var status = client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            return status.getDbSize() - status.getDbSizeInUse();
        } catch (RpcException e) {
            return unknown;
        }
    }
}
