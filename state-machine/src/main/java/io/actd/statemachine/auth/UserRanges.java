package io.actd.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the roles of one user permit together, for one kind of access. A lookup searches each role. Once the lookups
 * have cost as much as merging the roles would, they are merged, so the total never grows with the number of roles
 * times the number of lookups. Thread-safe.
 */
final class UserRanges {
    private volatile List<KeyRanges> roles;

    /** A lost update only delays the merge. */
    private long searchesUntilMerge;

    UserRanges(List<KeyRanges> roles) {
        this.roles = roles;
        for (var role : roles) searchesUntilMerge += 1 + role.intervals().size();
    }

    /** True if every key of the range is permitted, and {@code key} itself even if the range is empty (spec A-16). */
    boolean cover(ByteString key, ByteString rangeEnd) {
        var uncovered = key.toByteArray();
        var end = rangeEnd.isEmpty() ? uncovered : KeyRanges.end(key, rangeEnd);
        while (true) {
            var reached = furthestEnd(uncovered);
            if (reached == null) return true;
            if (KeyRanges.reaches(uncovered, reached)) return false;
            if (KeyRanges.reaches(reached, end)) return true;
            uncovered = reached;
        }
    }

    /**
     * Returns the end of a permitted range that contains the key: null for no upper bound, and the key if there is no
     * such range.
     */
    byte @Nullable [] furthestEnd(byte[] key) {
        var searched = roles;
        if (searched.size() > 1) {
            searchesUntilMerge -= searched.size();
            if (searchesUntilMerge < 0) roles = searched = List.of(KeyRanges.union(searched));
        }
        return KeyRanges.furthestEnd(searched, key);
    }
}
