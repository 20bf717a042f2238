package io.actd.persistence.identity;

import com.google.common.hash.Hashing;
import io.actd.persistence.backend.RecordCodec;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.stream.Collectors;

/** Computes the unsigned ids of members and clusters, identically on every member (spec OP-38, H-4, H-5). */
public final class MemberIds {
    private MemberIds() {}

    /** Returns the id of an initial member, from its peer URLs and the cluster token. */
    public static long initial(Collection<String> peerUrls, String token) {
        return sha1Prefix(RecordCodec.utf8(peerUrls.stream().sorted().collect(Collectors.joining("", "", token))));
    }

    /** Returns the id of a member that is added at run time, from its peer URLs and the time. */
    public static long added(Collection<String> peerUrls, long epochSeconds) {
        return initial(peerUrls, Long.toString(epochSeconds));
    }

    /** Returns the id of a new cluster, from the ids of its members. */
    public static long cluster(Collection<Long> memberIds) {
        var bytes = ByteBuffer.allocate(Long.BYTES * memberIds.size());
        memberIds.stream().sorted(Long::compareUnsigned).forEach(bytes::putLong);
        return sha1Prefix(bytes.array());
    }

    /** Formats an id as in logs and etcdctl (spec H-8). */
    public static String hex(long id) {
        return Long.toHexString(id);
    }

    /** Returns the first eight bytes of the SHA-1, big-endian. */
    @SuppressWarnings("deprecation") // etcd derives its IDs from SHA-1
    private static long sha1Prefix(byte[] input) {
        return ByteBuffer.wrap(Hashing.sha1().hashBytes(input).asBytes()).getLong();
    }
}
