package io.actd.persistence.state;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.raft.Payload;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A replicated command that keeps its decoded form, so that a small command proposed here is not parsed again. It drops that form when
 * it is applied: the log keeps the bytes for a while, and should not hold each value twice.
 */
public final class Command implements Payload {
    /**
     * A txn may nest as deep as its op limit allows, each level being two messages, and one more message is wrapped
     * around it here: what one member accepted from a client, all members must be able to read.
     */
    private static final int RECURSION_LIMIT = 1000;

    /** About what the objects of a small command take. */
    private static final int OBJECTS_BYTES = 512;

    /** Parsing such a command again costs less than the garbage collector needs to move a second copy of it. */
    private static final int LARGE_BYTES = 8 << 10;

    private final byte[] bytes;
    private final long requestId;
    private @Nullable InternalRaftRequest request;

    private Command(byte[] bytes, InternalRaftRequest request) {
        this.bytes = bytes;
        this.requestId = request.hasHeader() ? request.getHeader().getID() : request.getID();
        this.request = bytes.length < LARGE_BYTES ? request : null;
    }

    /** The header of a command that a member proposes by itself, with all rights (spec A-27). */
    public static RequestHeader.Builder internalHeader(long requestId) {
        return RequestHeader.newBuilder()
                .setID(requestId)
                .setUsername(AuthInfo.MEMBER.user())
                .setAuthRevision(AuthInfo.MEMBER.authRevision());
    }

    /** Encodes a request. */
    public static Command of(InternalRaftRequest request) {
        return new Command(request.toByteArray(), request);
    }

    /** The id of a command that came from another member, without reading all of it. */
    public static long requestIdOf(Payload payload) {
        if (payload instanceof Command command) return command.requestId;
        try {
            var in = CodedInputStream.newInstance(payload.bytes());
            long id = 0;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (WireFormat.getTagFieldNumber(tag)) {
                    case InternalRaftRequest.HEADER_FIELD_NUMBER -> {
                        return RequestHeader.parseFrom(in.readBytes()).getID();
                    }
                    case InternalRaftRequest.ID_FIELD_NUMBER -> id = in.readUInt64();
                    default -> in.skipField(tag);
                }
            }
            return id;
        } catch (IOException e) {
            throw new IllegalStateException("unreadable command of " + payload.bytes().length + " bytes", e);
        }
    }

    /** The command of a log entry, which is about to be applied: parsed only if it is large or did not come from here. */
    static InternalRaftRequest requestOf(Payload payload) {
        if (payload instanceof Command command && command.request != null) {
            var request = command.request;
            command.request = null;
            return request;
        }
        return parse(payload);
    }

    private static InternalRaftRequest parse(Payload payload) {
        try {
            var in = CodedInputStream.newInstance(payload.bytes());
            in.setRecursionLimit(RECURSION_LIMIT);
            return InternalRaftRequest.parseFrom(in);
        } catch (IOException e) {
            throw new IllegalStateException("unreadable command of " + payload.bytes().length + " bytes", e);
        }
    }

    @Override
    public byte[] bytes() {
        return bytes;
    }

    public long requestId() {
        return requestId;
    }

    /** Bytes of memory it takes until it is applied. */
    public long heldBytes() {
        return 2L * bytes.length + OBJECTS_BYTES;
    }

    public InternalRaftRequest request() {
        var present = request;
        return present == null ? parse(this) : present;
    }
}
