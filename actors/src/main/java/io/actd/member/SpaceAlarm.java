package io.actd.member;

import io.actd.door.Proposals;
import io.actd.door.Reads;
import io.actd.door.Status;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.state.Command;

/** The alarm of a member that is short of space (spec MT-6); while it is active, writes are refused (MT-7). */
public final class SpaceAlarm {
    private SpaceAlarm() {}

    /** The command that raises NOSPACE for this member; harmless if the alarm is active already. */
    public static Command of(Status member, Proposals proposals) {
        return Command.of(InternalRaftRequest.newBuilder()
                .setHeader(Command.byMember(proposals.nextRequestId()))
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setMemberID(member.memberId())
                        .setAlarm(AlarmType.NOSPACE))
                .build());
    }

    /** Whether the alarm of this member is active. */
    public static boolean isRaised(Reads member) {
        return member.state().alarms().active(AlarmType.NOSPACE).stream()
                .anyMatch(alarm -> alarm.getMemberID() == member.memberId());
    }
}
