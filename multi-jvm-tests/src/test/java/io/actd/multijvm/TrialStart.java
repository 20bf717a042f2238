package io.actd.multijvm;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerProcess;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Bitnami's libetcd.sh ({@code is_node_still_a_member}) starts a member on its old data and stops it at the first of a
 * few log messages. It keeps the data only if that message is about an established connection.
 */
final class TrialStart {
    static final String ESTABLISHED = "established TCP streaming connection with remote peer";
    static final String REMOVED = "the member has been permanently removed from the cluster";
    static final String OTHER_CLUSTER = "\"error\":\"cluster ID mismatch\"";
    private static final Pattern VERDICT =
            Pattern.compile(String.join("|", ESTABLISHED, REMOVED, OTHER_CLUSTER, "\"level\":\"fatal\""));

    private TrialStart() {}

    /** Starts the stopped member, kills it at the first of those messages, and returns that message. */
    static String run(ServerProcess member) {
        member.relaunch();
        var verdict = awaitVerdict(member);
        member.kill9();
        return verdict;
    }

    /** Returns the first of those messages since the last start of the member. */
    static String awaitVerdict(ServerProcess member) {
        return Await.pollSlowly("a verdict is logged", () -> member.log().all().stream()
                .flatMap(line -> VERDICT.matcher(line).results())
                .map(MatchResult::group)
                .findFirst());
    }
}
