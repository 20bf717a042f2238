package io.actd.simulation.fault;

import io.actd.testkit.fault.Fault;
import java.util.List;

/** A fault that is aimed at the middle of a membership change. */
public enum ChangeFault {
    /** The leader loses power when it has sent the entry. */
    LEADER_CRASHES,
    /** A member campaigns when the entry that demotes it has been sent. */
    DEMOTED_MEMBER_CAMPAIGNS,
    /** When the entry is committed, only one other member learns that, and the leader is switched off. */
    COMMIT_NOTICE_LOST,
    /** When the entry is committed, the promoted member is switched off, or after a demotion another replica. */
    STANDBY_FAILS,
    /** When a promotion is committed, the zone with the most voters is switched off. */
    ZONE_FAILS,
    /** When the entry is committed, all hosts lose power. */
    ALL_RESTART;

    /** The argument of {@link Fault.Kind#FAULT_IN_CHANGE} is an index into this list. */
    public static final List<ChangeFault> ALL = List.of(values());
}
