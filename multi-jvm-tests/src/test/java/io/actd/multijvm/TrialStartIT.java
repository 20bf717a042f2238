package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberRemoveRequest;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Bitnami's libetcd.sh ({@code is_node_still_a_member}) starts a member on its old data and stops it at the first of a
 * few log messages. It keeps the data only if that message is about an established connection.
 */
@Tag("slow")
class TrialStartIT {
    private static final String ESTABLISHED = "established TCP streaming connection with remote peer";
    private static final String REMOVED = "the member has been permanently removed from the cluster";
    private static final String OTHER_CLUSTER = "\"error\":\"cluster ID mismatch\"";
    private static final Pattern VERDICT =
            Pattern.compile(String.join("|", ESTABLISHED, REMOVED, OTHER_CLUSTER, "\"level\":\"fatal\""));

    @RegisterExtension
    final Servers servers = new Servers();

    @Test
    void memberWithOldData_logsWhetherItStillBelongsToTheCluster() {
        var cluster = Members.start(servers, 3, "--strict-reconfig-check=false");
        var first = cluster.member(0);
        var second = cluster.member(1);
        var third = cluster.member(2);
        long id = third.id();
        third.kill9();
        assertEquals(ESTABLISHED, trialStart(third));

        first.put("k", "v");
        try (var client = first.connect()) {
            client.call(
                    ClusterGrpc.getMemberRemoveMethod(),
                    MemberRemoveRequest.newBuilder().setID(id).build());
        }
        second.get("k"); // waits until it has applied the removal
        assertEquals(REMOVED, trialStart(third));
        assertEquals(Optional.empty(), first.log().find(line -> line.contains(REMOVED)));

        first.kill9();
        second.kill9();
        var name = first.name();
        servers.launch(first.config()
                        .with(
                                servers.newDirectory().resolve("data"),
                                first.config().clientPort(),
                                first.config().peerPort())
                        .in("", name))
                .awaitReady();
        assertEquals(OTHER_CLUSTER, trialStart(second));
    }

    private static String trialStart(ServerProcess member) {
        member.relaunch();
        Await.until("a verdict is logged", () -> verdict(member).isPresent());
        member.kill9();
        return verdict(member).orElseThrow();
    }

    private static Optional<String> verdict(ServerProcess member) {
        return member.log().all().stream()
                .flatMap(line -> VERDICT.matcher(line).results())
                .map(MatchResult::group)
                .findFirst();
    }
}
