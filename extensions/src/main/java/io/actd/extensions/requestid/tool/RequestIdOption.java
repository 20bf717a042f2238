package io.actd.extensions.requestid.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.StatusRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --request-id} of the commands that write. */
public final class RequestIdOption {
    @Option(
            names = "--request-id",
            paramLabel = "ID",
            description = "applies the write once, however often it is repeated with this ID:"
                    + " a UUIDv7 or UNIX_MILLISECONDS-TEXT")
    @Nullable
    String id;

    /** Makes the command's later calls carry the ID. Fails if the cluster would ignore it. */
    public void applyTo(ClientCommand command) {
        if (id == null) return;
        if (RequestId.parse(id) == null || !id.chars().allMatch(c -> c > ' ' && c <= '~')) {
            throw CommandException.badArguments(EtcdError.REQUEST_ID_INVALID.text());
        }
        RpcClient client = command.client();
        client.addHeader(RequestId.HEADER, id);
        var status = client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        if (!status.getStorageVersion().endsWith(RequestId.SUPPORTED_SUFFIX)) {
            throw CommandException.error(
                    "--request-id needs a cluster in which all members run a version of actd that supports it");
        }
    }
}
