package io.actd.actors.corruption;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import io.actd.persistence.identity.MemberIds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Collects the members' store hashes at one revision, and identifies the members whose store is corrupt. */
final class HashComparison {
    /** The result of a comparison. */
    sealed interface Verdict {}

    /** All known hashes are the same. */
    record Equal() implements Verdict {}

    /** A majority of the voters has the same hash, and these members have another one. */
    record Corrupt(Set<Long> members) implements Verdict {}

    /** The hashes differ and none has a majority. These members differ from the local member. */
    record Undecided(Set<Long> members) implements Verdict {}

    private final long self;
    final long revision;
    final long compactedRevision;
    private final Set<Long> voters;
    private final Set<Long> awaited;
    private final Map<Long, Integer> hashes = new TreeMap<>();

    /** @param members the members to compare, including {@code self} */
    HashComparison(long self, long revision, long compactedRevision, Set<Long> voters, Collection<Long> members) {
        this.self = self;
        this.revision = revision;
        this.compactedRevision = compactedRevision;
        this.voters = Set.copyOf(voters);
        this.awaited = new TreeSet<>(members);
    }

    /** The members whose hash is not known yet. */
    Set<Long> awaited() {
        return Set.copyOf(awaited);
    }

    void recordHash(long member, int hash) {
        if (awaited.remove(member)) hashes.put(member, hash);
    }

    /** Records that the member cannot compute its hash or does not respond. */
    void recordUnavailable(long member) {
        awaited.remove(member);
    }

    boolean isKnown(long member) {
        return hashes.containsKey(member);
    }

    /** Whether more than half of the voters have the same hash. */
    boolean hasMajority() {
        return majority(hashes, voters).isPresent();
    }

    /** Whether the known hashes of the voters are all the same. */
    boolean votersAgree() {
        return Set.copyOf(Maps.filterKeys(hashes, voters::contains).values()).size() <= 1;
    }

    /** Returns the value that more than half of the voters have. */
    static <T> Optional<T> majority(Map<Long, T> byMember, Set<Long> voters) {
        var votes =
                HashMultiset.create(Maps.filterKeys(byMember, voters::contains).values());
        return votes.stream()
                .filter(value -> votes.count(value) > voters.size() / 2)
                .findFirst();
    }

    Verdict verdict() {
        if (Set.copyOf(hashes.values()).size() <= 1) return new Equal();
        var right = majority(hashes, voters);
        if (right.isPresent()) return new Corrupt(membersDifferingFrom(right.get()));
        var own = hashes.get(self);
        return new Undecided(own == null ? hashes.keySet() : membersDifferingFrom(own));
    }

    private Set<Long> membersDifferingFrom(int hash) {
        return new HashSet<>(Maps.filterValues(hashes, other -> other != hash).keySet());
    }

    @Override
    public String toString() {
        var texts = new ArrayList<String>();
        hashes.forEach((member, hash) -> texts.add(MemberIds.hex(member) + "=" + Integer.toHexString(hash)));
        return "revision " + revision + " compacted at " + compactedRevision + ": " + String.join(" ", texts);
    }
}
