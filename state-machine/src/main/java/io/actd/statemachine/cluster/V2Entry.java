package io.actd.statemachine.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.V2Request;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A v2 API command, as etcd up to 3.5 writes it to publish members and the cluster version (spec FM-42). All other v2
 * commands are ignored.
 */
public record V2Entry(V2Request request) {
    private static final int ID = 1 << 3;
    private static final int METHOD = 2 << 3 | 2;
    private static final Set<String> METHODS = Set.of("PUT", "POST", "DELETE", "QGET", "SYNC", "GET", "HEAD");
    private static final Pattern ATTRIBUTES = Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

    /** Decodes a v2 command, or returns null for a v3 command, which never has a field 2. */
    public static @Nullable V2Entry parse(byte[] bytes) {
        if (bytes[0] != ID && bytes[0] != METHOD) return null;
        try {
            var request = V2Request.parseFrom(bytes);
            return METHODS.contains(request.getMethod()) ? new V2Entry(request) : null;
        } catch (InvalidProtocolBufferException e) {
            return null; // not a v2 entry: the v3 parser reports the error
        }
    }

    /** Returns the equivalent v3 entry, or null if the command is ignored. */
    public @Nullable InternalRaftRequest toV3() {
        if (!request.getMethod().equals("PUT")) return null;
        var path = request.getPath().toStringUtf8();
        var value = request.getValue().toStringUtf8();
        var entry = InternalRaftRequest.newBuilder();
        var attributes = ATTRIBUTES.matcher(path);
        if (path.equals("/0/version")) {
            entry.getClusterVersionSetBuilder().setVer(value);
        } else if (attributes.matches()) {
            var member = MemberJson.attributes(value);
            entry.getClusterMemberAttrSetBuilder()
                    .setMemberID(Long.parseUnsignedLong(attributes.group(1), 16))
                    .getMemberAttributesBuilder()
                    .setName(member.getName())
                    .addAllClientUrls(member.getClientURLsList());
        } else {
            return null;
        }
        return entry.build();
    }
}
