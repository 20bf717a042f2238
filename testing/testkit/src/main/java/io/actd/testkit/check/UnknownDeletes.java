package io.actd.testkit.check;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Deletes and undos of unknown outcome. They have no unique value, so several of them could have made the same
 * revision. This class maintains a bipartite matching of deletes and revisions, and revises an earlier choice if a
 * later revision needs it.
 */
final class UnknownDeletes {
    private final Set<Operation> all = new LinkedHashSet<>();
    private final Set<Operation> expiries = new HashSet<>();
    private final Map<Long, List<Operation>> candidatesByRevision = new HashMap<>(); // by revision
    private final Map<Operation, Long> matched = new HashMap<>();

    void add(Operation delete) {
        all.add(delete);
    }

    /** Returns whether the operation is one of these deletes, or a lease expiry that competes with them. */
    boolean has(Operation operation) {
        return all.contains(operation) || expiries.contains(operation);
    }

    /**
     * Finds an operation that may have made this revision. Of several, returns the earliest call, which is the easiest
     * to fit. Empty if all candidates are needed for other revisions.
     *
     * @param produces whether an operation, executed now, produces exactly the events of the revision
     * @param expiry the expiry of the lease whose keys were deleted, if it may have expired
     */
    Optional<Operation> findWriter(long revision, Predicate<Operation> produces, Optional<Operation> expiry) {
        expiry.ifPresent(expiries::add);
        var candidates =
                Stream.concat(all.stream(), expiry.stream()).filter(produces).toList();
        candidatesByRevision.put(revision, candidates);
        return match(revision, new HashSet<>())
                ? candidates.stream().min(Comparator.comparingLong(Operation::callNanos))
                : Optional.empty();
    }

    private boolean match(long revision, Set<Operation> tried) {
        for (var operation : candidatesByRevision.getOrDefault(revision, List.of())) {
            if (!tried.add(operation)) continue;
            var other = matched.get(operation);
            if (other == null || match(other, tried)) {
                matched.put(operation, revision);
                return true;
            }
        }
        return false;
    }
}
