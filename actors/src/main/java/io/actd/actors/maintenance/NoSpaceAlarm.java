package io.actd.actors.maintenance;

import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.statemachine.CommandPayload;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The NOSPACE alarm of a member (spec MT-6). While it is active, writes are rejected (spec MT-7). */
public final class NoSpaceAlarm {
    private static final Logger LOG = LoggerFactory.getLogger(NoSpaceAlarm.class);

    private NoSpaceAlarm() {}

    /** Logs that the heap caused the alarm, because clients get the same error as for an exceeded quota. */
    public static void logHeapFull(ReadApi member) {
        var share = member.memory().of(Budget.STATE);
        LOG.atWarn()
                .addKeyValue("held-bytes", share.usedBytes())
                .addKeyValue("limit-bytes", share.limitBytes())
                .addKeyValue("key-index-bytes", member.state().store().indexBytes())
                .log("keys, revisions and leases have filled their part of the"
                        + " heap; raising alarm NOSPACE. Delete keys or"
                        + " revoke leases, and compact, or give every member a larger heap");
    }

    /** Returns the command that raises NOSPACE for this member. It has no effect if the alarm is already active. */
    public static CommandPayload of(ReadApi member, ProposalApi proposals) {
        return proposals.alarmCommand(AlarmRequest.AlarmAction.ACTIVATE, member.memberId(), AlarmType.NOSPACE);
    }

    /** Returns whether NOSPACE is active for this member. */
    public static boolean isRaised(ReadApi member) {
        return member.state().alarms().active(AlarmType.NOSPACE).stream()
                .anyMatch(alarm -> alarm.getMemberID() == member.memberId());
    }

    /**
     * Returns the ID of a member whose alarm this one may clear once it has room. That is its own, or that of a member
     * which cannot: one that was removed, has become a replica, or has not followed this leader for {@code silence}. An
     * alarm that a client has raised is never cleared.
     */
    public static Optional<Long> findClearable(MemberApi member, Duration silence) {
        var alarms = member.state().alarms();
        return alarms.active(AlarmType.NOSPACE).stream()
                .filter(alarms::isAutomatic)
                .map(AlarmMember::getMemberID)
                .filter(id -> id == member.memberId()
                        || member.state().members().find(id) == null
                        || member.state().members().isReplica(id)
                        || (member.status().isLeader()
                                && member.connections().nanosSinceHeartbeatResponse(id) > silence.toNanos()))
                .findFirst();
    }
}
