package io.actd.extensions.doctor;

import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.MemberStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** What is left of a cluster without a quorum, as one member sees it. */
public record Survivors(ClusterStatusResponse status) {
    /** Returns sentences that name the missing voters, and the member from which a recovery would lose least. */
    public String describe() {
        var missing = missingVoters();
        return "The missing " + (missing.size() == 1 ? "voter is " : "voters are ") + String.join(", ", missing) + "."
                + mostApplied()
                        .map(best -> " Of the reachable members, " + name(best) + " has applied most, up to log entry "
                                + best.getAppliedIndex() + ".")
                        .orElse("");
    }

    private List<String> missingVoters() {
        return status.getMembersList().stream()
                .filter(each -> !each.getMember().getIsLearner() && !each.getReachable())
                .map(Survivors::name)
                .sorted()
                .toList();
    }

    /**
     * Returns the member that has applied the most entries, other than a corrupt one. Among equals, a voter comes
     * first, and then the order of names, so that all members give the same answer.
     */
    Optional<MemberStatus> mostApplied() {
        return status.getMembersList().stream()
                .filter(each -> each.getAppliedIndex() > 0)
                .filter(each -> !each.getCorrupt())
                .min(Comparator.comparingLong((MemberStatus each) -> -each.getAppliedIndex())
                        .thenComparing(each -> each.getMember().getIsLearner())
                        .thenComparing(Survivors::name));
    }

    static String name(MemberStatus status) {
        var member = status.getMember();
        return member.getName().isEmpty() ? Long.toHexString(member.getID()) : member.getName();
    }
}
