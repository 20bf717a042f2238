package io.actd.extensions.requestid;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.operation.Command;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The {@code client_request_id} of a command. The proposer computes it, so the applier need not hash large requests.
 *
 * @param unixMillis the creation time of the ID
 * @param id the hash of the ID, which must be unique only among those of one user and one millisecond
 * @param request the hash of the request, which detects an ID that is used for another one
 */
record RequestFingerprint(long unixMillis, long id, long request) {
    private static final int BYTES = 3 * Long.BYTES;

    /**
     * Computes the fingerprint of a request.
     *
     * @param command the request as the client sent it, without the values that a member chooses
     */
    static RequestFingerprint of(RequestId id, Command command) {
        var request = InternalRaftRequest.newBuilder();
        command.encode(request);
        return new RequestFingerprint(
                id.unixMillis(),
                hash(RecordCodec.utf8(id.text())),
                hash(request.build().toByteArray()));
    }

    /** Decodes the result of {@link #toBytes}, and returns null for bytes of another length. */
    static @Nullable RequestFingerprint parse(ByteString bytes) {
        if (bytes.size() != BYTES) return null;
        var in = bytes.asReadOnlyByteBuffer();
        return new RequestFingerprint(in.getLong(), in.getLong(), in.getLong());
    }

    /** Returns the value of the command's field: 24 bytes. */
    ByteString toBytes() {
        return ByteString.copyFrom(ByteBuffer.allocate(BYTES)
                .putLong(unixMillis)
                .putLong(id)
                .putLong(request)
                .array());
    }

    /** Returns the first eight bytes of the SHA-256. */
    static long hash(byte[] bytes) {
        return Longs.fromByteArray(Hashing.sha256().hashBytes(bytes).asBytes());
    }
}
