package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.PointInTime;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.RevisionAtRequest;
import java.time.Instant;

/** Turns the value of a flag that takes a {@link PointInTime} into a revision of the cluster. */
record RevisionResolver(ClientCommand command, boolean serializable) {
    RevisionResolver(ClientCommand command) {
        this(command, false);
    }

    long resolve(String flag, String text) {
        return switch (PointInTime.parse(flag, text)) {
            case PointInTime.Revision known -> {
                if (known.revision() < 1) throw CommandException.badArguments("the first revision of a store is 1");
                yield known.revision();
            }
            case PointInTime.Time known -> revisionAt(known.time());
        };
    }

    private long revisionAt(Instant time) {
        var request = RevisionAtRequest.newBuilder()
                .setUnixMillis(time.toEpochMilli())
                .setSerializable(serializable);
        try {
            var response = command.call(ExtensionGrpc.getRevisionAtMethod(), request.build());
            if (response.getPrecisionMillis() > 0) {
                ClientCommand.printError("Warning: using revision " + response.getRevision()
                        + ", which may lack the writes of the last " + response.getPrecisionMillis() + " ms before "
                        + PointInTime.exactText(time.toEpochMilli()));
            }
            return response.getRevision();
        } catch (RpcException e) {
            if (e.code() != RpcException.UNIMPLEMENTED) throw e;
            throw CommandException.error(
                    "this server is not actd and does not record times: give a revision, or use get --backup");
        }
    }
}
