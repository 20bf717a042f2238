package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.rpc.RpcException;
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
            long begun = System.nanoTime();
            var member = "etcd member[" + server.name() + "]. took ";
            try (var remote = server.remote()) {
                var timeout = flags().commandTimeout == null ? Duration.ofSeconds(60) : flags().timeout();
                remote.call(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance(), timeout);
                line("Finished defragmenting " + member + GoText.duration(System.nanoTime() - begun));
            } catch (RpcException e) {
                failed = true;
                complain("Failed to defragment " + member + GoText.duration(System.nanoTime() - begun) + ". ("
                        + e.text() + ")");
            }
        }
        return failed ? CommandException.ERROR : 0;
    }
}
