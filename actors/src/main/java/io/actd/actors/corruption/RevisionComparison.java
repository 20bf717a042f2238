package io.actd.actors.corruption;

import com.google.common.collect.Maps;
import io.actd.persistence.identity.MemberIds;
import io.actd.raft.Membership;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the revisions that the members had at the same applied index. They differ as soon as a command has written
 * on some members and not on others. Confined to the leader's {@link CorruptionChecker}.
 */
final class RevisionComparison {
    /**
     * The members whose revision at an index differs from the majority's. The set is empty if no revision has a
     * majority.
     */
    record Mismatch(long index, Map<Long, Long> revisions, Set<Long> outvoted) {
        @Override
        public String toString() {
            return "applied index " + index + ": "
                    + revisions.entrySet().stream()
                            .map(each -> MemberIds.hex(each.getKey()) + "=" + each.getValue())
                            .collect(Collectors.joining(" "));
        }
    }

    /** The latest samples of each member: its revisions by applied index. */
    private final Map<Long, Map<Long, Long>> samples = new TreeMap<>();

    void record(long member, Map<Long, Long> revisions) {
        samples.put(member, revisions);
    }

    /**
     * Returns a mismatch between the latest samples of these two members, preferably one with a majority, or null if
     * they agree.
     */
    @Nullable
    Mismatch compare(long one, long other, Membership membership) {
        samples.keySet().removeIf(member -> !membership.contains(member));
        Mismatch found = null;
        for (long index : Maps.difference(samples.getOrDefault(one, Map.of()), samples.getOrDefault(other, Map.of()))
                .entriesDiffering()
                .keySet()) {
            var revisions = new TreeMap<Long, Long>();
            samples.forEach((member, own) -> {
                if (own.containsKey(index)) revisions.put(member, own.get(index));
            });
            var majority = HashComparison.majority(revisions, membership.voters());
            var outvoted = Stream.of(one, other)
                    .filter(member -> majority.isPresent() && !majority.get().equals(revisions.get(member)))
                    .collect(Collectors.toCollection(TreeSet::new));
            found = new Mismatch(index, revisions, outvoted);
            if (majority.isPresent()) break;
        }
        return found;
    }
}
