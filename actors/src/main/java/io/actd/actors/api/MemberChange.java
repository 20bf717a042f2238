package io.actd.actors.api;

import io.actd.persistence.state.ConfChanges;
import io.actd.protocol.api.Member;
import java.util.List;

/** One change of the cluster's members (spec cluster.md); replicated as an etcd conf change. */
public sealed interface MemberChange {
    /** The member that is changed. */
    long memberId();

    /** The log entry for this change, a conf change; its answer goes to the request of that id (spec FM-19). */
    byte[] toEntryData(long requestId);

    /**
     * Adds a voter, or a learner if {@code member} is one.
     *
     * @param member id, peer URLs and whether it is a learner (spec M-3)
     * @param maxLearners largest number of learners, this one included (spec M-5); 0 until the proposing member sets it
     */
    record Add(Member member, int maxLearners) implements MemberChange {
        public Add(Member member) {
            this(member, 0);
        }

        @Override
        public long memberId() {
            return member.getID();
        }

        @Override
        public byte[] toEntryData(long requestId) {
            return ConfChanges.add(requestId, member, maxLearners);
        }
    }

    /**
     * Replaces a member whose disk was lost by a new member with another disk. The new member becomes a voter as soon
     * as it has caught up (ADR 8).
     *
     * @param replacement the new member, with name and peer URLs of the lost one; its id is the identity of its disk
     */
    record Replace(long memberId, Member replacement) implements MemberChange {
        @Override
        public byte[] toEntryData(long requestId) {
            return ConfChanges.replace(requestId, memberId, replacement);
        }
    }

    /**
     * Gives an added member its first disk; the member takes part from then on (ADR 8). Refused if it has a disk already.
     *
     * @param disk identity of that disk
     */
    record Bind(long memberId, long disk) implements MemberChange {
        @Override
        public byte[] toEntryData(long requestId) {
            return ConfChanges.bind(requestId, memberId, disk);
        }
    }

    /** Makes a learner a voter; the leader decides whether it is ready (spec M-10). */
    record Promote(long memberId) implements MemberChange {
        @Override
        public byte[] toEntryData(long requestId) {
            return ConfChanges.promote(requestId, memberId);
        }
    }

    /** Changes the peer URLs of a member (spec M-9). */
    record Update(long memberId, List<String> peerUrls) implements MemberChange {
        public Update {
            peerUrls = List.copyOf(peerUrls);
        }

        @Override
        public byte[] toEntryData(long requestId) {
            return ConfChanges.update(requestId, memberId, peerUrls);
        }
    }

    /** Removes a member, for ever (spec M-8, H-7). */
    record Remove(long memberId) implements MemberChange {
        @Override
        public byte[] toEntryData(long requestId) {
            return ConfChanges.remove(requestId, memberId);
        }
    }
}
