package io.actd.extensions.api;

import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.member.MemberApi;
import java.util.List;
import java.util.Optional;

/**
 * A membership mode in which a process finds its cluster and joins it without an operator. Whoever is admitted to the
 * peer port can then become a member, so the process refuses to start without peer authentication. A member that was
 * removed, or whose disk has lost data, joins again under a new ID.
 */
public interface AutoJoin extends MembershipMode {
    /** Returns the flag that has turned this mode on, with its dashes, for error messages. */
    String flag();

    /** Returns the peer URLs at which to look for other processes. A host name may stand for many of them. */
    List<Url> discoveryUrls();

    /** Returns the failure domain of this process; empty if it has none. */
    String zone();

    /**
     * Returns empty if a member that was removed is to join again. Otherwise it returns the message with which the
     * process exits.
     *
     * @param member has caught up before it was removed
     * @param removed the message of a removed member with manual membership
     */
    Optional<String> exitMessage(MemberApi member, String removed);
}
