package io.actd.extensions.managed;

import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.ManagedChange;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.wal.ConfChange;
import io.actd.statemachine.cluster.ConfChangeRules.AutomaticChange;

/** Encodes the conf changes of managed membership. Each carries the event that explains it. */
final class ManagedChanges {
    private ManagedChanges() {}

    /**
     * Returns the change that adds a replica.
     *
     * @param replica its name and peer URLs; its ID is the ID of its disk
     * @param lostId the member that it replaces, whose disk was lost; 0 if none
     */
    static AutomaticChange join(Member replica, long lostId, long unixMillis) {
        var event = MembershipEvent.newBuilder()
                .setUnixMillis(unixMillis)
                .setAction(MembershipEvent.Action.JOIN)
                .setMemberId(replica.getID())
                .setName(replica.getName())
                .setCause(lostId == 0 ? MembershipEvent.Cause.STARTED : MembershipEvent.Cause.LOST_DISK)
                .setReason(
                        lostId == 0
                                ? "its process has started"
                                : "replaces member " + Long.toHexString(lostId) + ", whose disk was lost");
        return encode(
                replica, lostId, ManagedChange.newBuilder().setEvent(event).build());
    }

    /** Returns the change that promotes, demotes or removes the member of the event. */
    static AutomaticChange of(ManagedChange change) {
        return encode(Member.newBuilder().setID(change.getEvent().getMemberId()).build(), 0, change);
    }

    private static AutomaticChange encode(Member member, long lostId, ManagedChange change) {
        return new AutomaticChange(typeOf(change.getEvent().getAction()), member, lostId, change.toByteString());
    }

    /**
     * Returns the type of the conf change that carries out an action.
     *
     * @throws RequestException if the action does not change the members
     */
    static ConfChange.Type typeOf(MembershipEvent.Action action) {
        return switch (action) {
            case PROMOTE -> ConfChange.Type.AddNode;
            case JOIN, DEMOTE -> ConfChange.Type.AddLearnerNode;
            case REMOVE -> ConfChange.Type.RemoveNode;
            default -> throw new RequestException(EtcdError.INVALID_REQUEST);
        };
    }

    static ManagedChange details(AutomaticChange change) {
        try {
            return ManagedChange.parseFrom(change.details());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a managed change", e);
        }
    }
}
