package io.actd.extensions.registry.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.protocol.naming.InstanceKey;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Tells whose a key of a service is. A tenant is a prefix that has a quota.
 *
 * @param quotaPrefixes in ascending order
 */
public record Tenants(List<ByteString> quotaPrefixes) {
    /** Stands for all keys that have no quota of their own. */
    public static final ByteString NONE = ByteString.EMPTY;

    /** The prefix of the definitions of health checks. */
    public static final ByteString CHECKS = ByteString.copyFromUtf8(InstanceKey.CHECK_PREFIX);

    /**
     * Returns the longest prefix of a key that has a quota, or {@link #NONE}. A check writes keys with the id of its
     * definition, so the definition's quota counts if it covers more of the id.
     */
    public ByteString of(ByteString prefix, ByteString id) {
        var own = innermost(prefix.concat(id));
        var ofCheck = innermost(CHECKS.concat(id));
        return ofCheck.size() - CHECKS.size() > Math.max(0, own.size() - prefix.size()) ? ofCheck : own;
    }

    /**
     * Returns the longest prefix with a quota that contains the key, or {@code NONE}. The last prefix at or before a
     * key starts with every prefix of the key, so the search continues with their common part.
     */
    private ByteString innermost(ByteString key) {
        int found = Collections.binarySearch(quotaPrefixes, key, ByteString.unsignedLexicographicalComparator());
        if (found >= 0) return quotaPrefixes.get(found);
        if (found == -1) return NONE;
        var before = quotaPrefixes.get(-found - 2);
        return innermost(key.substring(0, Arrays.mismatch(before.toByteArray(), key.toByteArray())));
    }

    /** Names a tenant in a log message. */
    public static String describe(ByteString tenant) {
        return tenant.isEmpty() ? "keys without a quota" : "prefix \"" + TextFormat.escapeBytes(tenant) + "\"";
    }
}
