package io.actd.actors.api;

import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.Member;
import io.actd.statemachine.cluster.ConfChangeRules.AutomaticChange;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.List;

/** One membership change (spec cluster.md), replicated as an etcd conf change. */
@ExtensionApi
public sealed interface MemberChange {
    /** Returns the ID of the affected member. */
    long memberId();

    /**
     * Encodes this change as the data of a conf change entry, whose result completes request {@code requestId} (spec
     * FM-19).
     *
     * @param maxLearners limit on the number of learners after an {@link Add} (spec M-5)
     */
    default byte[] toEntryData(long requestId, int maxLearners) {
        return switch (this) {
            case Add(var member) -> ConfChanges.add(requestId, member, maxLearners);
            case Replace(long memberId, var replacement) -> ConfChanges.replace(requestId, memberId, replacement);
            case Bind(long memberId, long disk) -> ConfChanges.bind(requestId, memberId, disk);
            case Promote(long memberId) -> ConfChanges.promote(requestId, memberId);
            case Update(long memberId, var peerUrls) -> ConfChanges.update(requestId, memberId, peerUrls);
            case Remove(long memberId) -> ConfChanges.remove(requestId, memberId);
            case Automatic automatic -> ConfChanges.automatic(requestId, automatic.change());
        };
    }

    /**
     * Adds a voter, or a learner if {@code member} is one.
     *
     * @param member id, peer URLs and whether it is a learner (spec M-3)
     */
    record Add(Member member) implements MemberChange {
        @Override
        public long memberId() {
            return member.getID();
        }
    }

    /**
     * Replaces a member whose disk was lost with a new member on another disk. The new member becomes a voter as soon
     * as it has caught up (ADR 8).
     *
     * @param replacement the new member, with the name and peer URLs of the lost one; its id is the id of its disk
     */
    record Replace(long memberId, Member replacement) implements MemberChange {}

    /**
     * Binds a newly added member to its first disk, after which it participates (ADR 8). Rejected if it already has a
     * disk.
     *
     * @param disk id of that disk
     */
    record Bind(long memberId, long disk) implements MemberChange {}

    /** Promotes a learner to voter if the leader considers it caught up (spec M-10). */
    record Promote(long memberId) implements MemberChange {}

    /** Changes the peer URLs of a member (spec M-9). */
    record Update(long memberId, List<String> peerUrls) implements MemberChange {
        public Update {
            peerUrls = List.copyOf(peerUrls);
        }
    }

    /** Removes a member permanently (spec M-8, H-7). */
    record Remove(long memberId) implements MemberChange {}

    /**
     * A change that an extension has decided on.
     *
     * @param term if not 0, only this member may append the change, and only as the leader of that term
     */
    record Automatic(AutomaticChange change, long term) implements MemberChange {
        @Override
        public long memberId() {
            return change.member().getID();
        }
    }
}
