package io.actd.persistence.state;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.protocol.api.Member;
import io.actd.raft.EntryId;
import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads the last applied entry from a backend without loading the store. Blocking I/O. */
public final class ConsistentIndexReader {
    private static final byte[] FIRST = {};

    private ConsistentIndexReader() {}

    /** Returns the last applied entry, or {@link EntryId#ZERO} if the backend has no complete store. */
    public static EntryId entry(Backend engine) {
        return entry(
                engine.get(Bucket.META, ConsistentIndex.CONSISTENT_INDEX),
                engine.get(Bucket.META, ConsistentIndex.TERM));
    }

    /** Returns the last applied entry and the membership as of that entry. */
    public static SnapshotMetadata of(Backend.View view) {
        var entry = entry(get(view, ConsistentIndex.CONSISTENT_INDEX), get(view, ConsistentIndex.TERM));
        var members = new ArrayList<Member>();
        var registrations = new HashMap<Long, MemberRegistration>();
        try (var records = view.scan(Bucket.MEMBERS, FIRST, null)) {
            while (records.next()) {
                var member = MemberJson.member(records.value());
                members.add(member);
                registrations.put(member.getID(), MemberJson.registration(records.value()));
            }
        }
        return new SnapshotMetadata(entry.index(), entry.term(), membership(members, registrations));
    }

    /** Returns true for the record that holds the consistent index (spec FM-68). */
    public static boolean isIndex(Bucket bucket, byte[] key) {
        return bucket == Bucket.META && Arrays.equals(key, ConsistentIndex.CONSISTENT_INDEX);
    }

    /** Derives the Raft membership. Members without an entry in {@code registrations} have the default one. */
    static Membership membership(Collection<Member> members, Map<Long, MemberRegistration> registrations) {
        var voters = new TreeSet<Long>();
        var learners = new TreeSet<Long>();
        for (Member member : members) {
            boolean isVoter = registrations
                    .getOrDefault(member.getID(), MemberRegistration.DEFAULT)
                    .isVoter(member);
            (isVoter ? voters : learners).add(member.getID());
        }
        return Membership.of(voters, learners);
    }

    private static byte @Nullable [] get(Backend.View view, byte[] key) {
        try (var records = view.scan(Bucket.META, key, null)) {
            return records.next() && Arrays.equals(records.key(), key) ? records.value() : null;
        }
    }

    private static EntryId entry(byte @Nullable [] index, byte @Nullable [] term) {
        return new EntryId(term == null ? 0 : RecordCodec.uint64(term), index == null ? 0 : RecordCodec.uint64(index));
    }
}
