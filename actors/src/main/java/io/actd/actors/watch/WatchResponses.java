package io.actd.actors.watch;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchResponse;
import java.util.Objects;

/** Builds the responses of a Watch stream. */
final class WatchResponses {
    private WatchResponses() {}

    /** Returns the response that confirms a new watch (spec W-6). */
    static WatchResponse created(ResponseHeader header, long id) {
        return builder(header, id).setCreated(true).build();
    }

    /** Returns the response to a create request that has failed. The stream stays usable (spec W-8). */
    static WatchResponse rejected(ResponseHeader header, RequestException error) {
        return builder(header, WatchSpec.NO_ID)
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason(error))
                .build();
    }

    /**
     * Returns the cancel reason for an error. Errors of authentication and permission have the text that Go prints for
     * a gRPC status (spec E0.7).
     */
    private static String reason(RequestException error) {
        var code =
                switch (error.error()) {
                    case PERMISSION_DENIED -> "PermissionDenied";
                    case INVALID_AUTH_TOKEN -> "Unauthenticated";
                    case AUTH_OLD_REVISION, USER_EMPTY -> "InvalidArgument";
                    default -> null;
                };
        var text = Objects.requireNonNull(error.getMessage());
        return code == null ? text : "rpc error: code = " + code + " desc = " + text;
    }

    /** Returns the response to a client's cancel request (spec W-27). */
    static WatchResponse canceled(ResponseHeader header, long id) {
        return builder(header, id).setCanceled(true).build();
    }

    /** Returns the response with which the server cancels a watch. */
    static WatchResponse canceled(ResponseHeader header, long id, EtcdError error) {
        return builder(header, id)
                .setCanceled(true)
                .setCancelReason(reason(new RequestException(error)))
                .build();
    }

    /**
     * Returns the response that cancels a watch whose next revision is compacted (spec W-25). The header has revision
     * 0.
     */
    static WatchResponse compacted(ResponseHeader header, long id, long compactRevision) {
        return builder(header, id)
                .setCanceled(true)
                .setCompactRevision(compactRevision)
                .build();
    }

    /**
     * Returns a response with only the fields that precede the events. Without events, it says that everything up to
     * its revision was sent before (spec W-20).
     */
    static WatchResponse head(ResponseHeader header, long id) {
        return builder(header, id).build();
    }

    private static WatchResponse.Builder builder(ResponseHeader header, long id) {
        return WatchResponse.newBuilder().setHeader(header).setWatchId(id);
    }
}
