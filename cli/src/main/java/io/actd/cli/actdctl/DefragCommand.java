package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import java.time.Duration;
import picocli.CommandLine.Command;

@Command(name = "defrag", description = "Returns unused storage space to the file system, on each endpoint.")
final class DefragCommand extends PerEndpointCommand {
    @Override
    int run() {
        boolean failed = false;
        for (var server : servers()) {
            long started = System.nanoTime();
            var member = "etcd member[" + server.name() + "]. took ";
            try (var client = server.client()) {
                var timeout = flags().commandTimeout == null ? Duration.ofSeconds(60) : flags().timeout();
                client.call(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance(), timeout);
                println("Finished defragmenting " + member + GoText.duration(System.nanoTime() - started));
            } catch (RpcException e) {
                failed = true;
                printError("Failed to defragment " + member + GoText.duration(System.nanoTime() - started) + ". ("
                        + e.text() + ")");
            }
        }
        return failed ? CommandException.ERROR : 0;
    }
}
