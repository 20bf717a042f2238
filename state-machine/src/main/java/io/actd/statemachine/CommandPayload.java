package io.actd.statemachine;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestParser;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.InternalRaftRequest.CommandCase;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.raft.Payload;
import io.actd.statemachine.cluster.V2Entry;
import io.actd.statemachine.operation.AuthInfo;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A replicated command that caches its decoded form, so that a small local proposal is not parsed again. The cache is
 * dropped when the command is applied, because the log retains the bytes for a while and should not hold each value
 * twice.
 */
public final class CommandPayload implements Payload {
    /**
     * A txn may nest as deep as its op limit allows, with two messages per level and one more around it. Every member
     * must be able to parse what one member accepted from a client.
     */
    private static final RequestParser<InternalRaftRequest> PARSER =
            new RequestParser<>(InternalRaftRequest.parser(), /* recursionLimit= */ 1000);

    /** The approximate heap of a small command's objects. */
    private static final int OBJECTS_BYTES = 512;

    /** From this size on, parsing a command again is cheaper for the garbage collector than keeping a second copy. */
    private static final int LARGE_BYTES = 8 << 10;

    private static final Set<CommandCase> DATA_COMMANDS = EnumSet.of(
            CommandCase.PUT,
            CommandCase.DELETE_RANGE,
            CommandCase.TXN,
            CommandCase.LEASE_GRANT,
            CommandCase.LEASE_REVOKE,
            CommandCase.LEASE_CHECKPOINT,
            CommandCase.AUTHENTICATE);

    private final byte[] bytes;
    private final long requestId;
    private final Feature feature;
    private @Nullable InternalRaftRequest request;

    private CommandPayload(byte[] bytes, InternalRaftRequest request) {
        this.bytes = bytes;
        this.requestId = request.hasHeader() ? request.getHeader().getID() : request.getID();
        this.feature = featureOf(request);
        this.request = bytes.length < LARGE_BYTES ? request : null;
    }

    /** An older member would overlook external roles, and deny what the others apply. */
    private static Feature featureOf(InternalRaftRequest request) {
        var ofCommand = Feature.of(request.getCommandCase());
        boolean isExternal = request.getHeader().getExternalRolesCount() > 0;
        return isExternal && ofCommand.level() < Feature.EXTERNAL_USERS.level() ? Feature.EXTERNAL_USERS : ofCommand;
    }

    /** Returns the header of a member's internal command, which has all permissions (spec A-27). */
    public static RequestHeader.Builder internalHeader(long requestId) {
        return AuthInfo.MEMBER.toHeader().setID(requestId);
    }

    /** Encodes a request for the log. */
    public static CommandPayload of(InternalRaftRequest request) {
        return new CommandPayload(request.toByteArray(), request);
    }

    /**
     * Returns the request id of a payload without parsing all of it.
     *
     * @throws IllegalStateException if the payload is malformed
     */
    public static long requestIdOf(Payload payload) {
        if (payload instanceof CommandPayload command) return command.requestId;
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
            throw unreadable(payload, e);
        }
    }

    /**
     * Returns the lease ID of a LeaseGrant or LeaseRevoke payload, and 0 for any other, without parsing all of it.
     *
     * @throws IllegalStateException if the payload is malformed
     */
    public static long leaseIdOf(Payload payload) {
        try {
            var in = CodedInputStream.newInstance(payload.bytes());
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (WireFormat.getTagFieldNumber(tag)) {
                    case InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER -> {
                        return LeaseGrantRequest.parseFrom(in.readBytes()).getID();
                    }
                    case InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER -> {
                        return LeaseRevokeRequest.parseFrom(in.readBytes()).getID();
                    }
                    default -> in.skipField(tag);
                }
            }
            return 0;
        } catch (IOException e) {
            throw unreadable(payload, e);
        }
    }

    /**
     * Returns whether a payload is empty, or changes only keys, leases or tokens. Any other command may change what a
     * member decides before the log, such as a permission. It does not parse all of the payload, and never throws.
     */
    public static boolean changesOnlyData(Payload payload) {
        try {
            var in = CodedInputStream.newInstance(payload.bytes());
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                var command = CommandCase.forNumber(WireFormat.getTagFieldNumber(tag));
                if (command != null) return DATA_COMMANDS.contains(command);
                in.skipField(tag);
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns the request of an entry that is about to be applied. Parses it only if it is large or was proposed
     * elsewhere.
     */
    static InternalRaftRequest requestOf(Payload payload) {
        if (payload instanceof CommandPayload command && command.request != null) {
            var request = command.request;
            command.request = null;
            return request;
        }
        return parse(payload);
    }

    /**
     * Returns the request of a normal entry; the default instance for a no-op or an entry of etcd's v2 API.
     *
     * @throws IllegalStateException if the payload is malformed
     */
    public static InternalRaftRequest decode(Payload payload) {
        return payload.bytes().length == 0 || V2Entry.parse(payload.bytes()) != null
                ? InternalRaftRequest.getDefaultInstance()
                : parse(payload);
    }

    private static InternalRaftRequest parse(Payload payload) {
        try {
            return PARSER.parse(payload.bytes(), 0);
        } catch (IOException e) {
            throw unreadable(payload, e);
        }
    }

    private static IllegalStateException unreadable(Payload payload, IOException cause) {
        return new IllegalStateException("unreadable command of " + payload.bytes().length + " bytes", cause);
    }

    @Override
    public byte[] bytes() {
        return bytes;
    }

    /** Returns the id in the header, or in the legacy field if there is no header. */
    public long requestId() {
        return requestId;
    }

    /** Returns what the cluster must allow before the command may be proposed. */
    public Feature feature() {
        return feature;
    }

    /** Estimates the heap that the command uses until it is applied, in bytes. */
    public long heldBytes() {
        return 2L * bytes.length + OBJECTS_BYTES;
    }
}
