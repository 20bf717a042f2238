package io.actd.actors;

import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.MemberReplacedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the operator that a member was removed from its cluster, and returns the cause of its exit (spec OP-58). */
final class MemberRemoval {
    private static final Logger log = LoggerFactory.getLogger(MemberRemoval.class);

    private MemberRemoval() {}

    /**
     * Reports a removal that the member has applied itself. A member whose peer URLs another one has taken fails, so
     * that its process can rejoin with an empty disk.
     */
    static Throwable reportApplied(MemberConfig config, MemberActors actors) {
        var ownUrls = actors.requests().peerList().ownPeerUrls();
        boolean replaced = !config.reconfiguration().autoJoin()
                && actors.facade().state().members().all().stream()
                        .anyMatch(other -> other.getPeerURLsList().equals(ownUrls));
        return replaced ? Member.logFatal(new MemberReplacedException()) : report(config);
    }

    /** Reports a removal after which no other member is known to have taken this one's place. */
    static Throwable report(MemberConfig config) {
        var cause = new MemberRemovedException();
        if (config.reconfiguration().autoJoin()) return cause; // the owner decides whether it joins again
        log.atError().addKeyValue("error", cause.getMessage()).log("server error");
        log.atWarn().addKeyValue("data-dir", config.dataDir()).log("data-dir used by this member must be removed");
        return cause;
    }
}
