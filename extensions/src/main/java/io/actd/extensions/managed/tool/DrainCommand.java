package io.actd.extensions.managed.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MemberStatus;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "drain",
        customSynopsis = "NAME",
        description = {
            "Moves a member's vote to a replica, and removes it for good.",
            "",
            "Waits until the member has left, for up to 5m unless --command-timeout is"
                    + " set. The drain continues if this command ends earlier."
                    + " No process can join under a drained name."
        },
        footer = {"", "Examples:", "  actdctl cluster drain m2", "  actdctl cluster drain --cancel m2"})
final class DrainCommand extends ClientCommand {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    @Option(names = "--cancel", description = "lets the member stay, or join again")
    boolean cancel;

    /** A version of the membership that has the drain. A member that reports an earlier one merely lags. */
    private long drainedVersion = Long.MAX_VALUE;

    private String progress = "";

    @Override
    protected void run() throws InterruptedException {
        requireArgs(1, 1, "cluster drain takes the name of one member");
        requireFormat("simple", "json", "protobuf", "fields");
        var name = args.getFirst();
        var before = ClusterCommands.status(client());
        var response = call(
                ExtensionGrpc.getMemberDrainMethod(),
                MemberDrainRequest.newBuilder().setName(name).setCancel(cancel).build());
        if (!cancel) awaitRemoval(name, client().settings().withEndpoints(endpoints(before)));
        printHeaderOnly(response, "Member " + name + (cancel ? " may stay or join again" : " has left the cluster"));
    }

    /**
     * Adds the members' URLs, because the only endpoint may be the member that leaves. Never falls back from TLS to
     * plaintext.
     */
    private List<URI> endpoints(ClusterStatusResponse status) {
        var given = client().settings().endpoints();
        boolean tls = given.stream().anyMatch(url -> "https".equals(url.getScheme()));
        var advertised = members(status)
                .flatMap(member -> member.getClientURLsList().stream())
                .filter(url -> url.startsWith(tls ? "https:" : "http"))
                .map(URI::create);
        return Stream.concat(given.stream(), advertised).distinct().toList();
    }

    private void awaitRemoval(String name, RpcClient.Settings first) throws InterruptedException {
        long deadline = System.nanoTime() + flags().timeoutOr(DEFAULT_TIMEOUT).toNanos();
        for (var settings = first; ; settings = settings.rotated()) {
            try (var client = new RpcClient(settings)) {
                while (!hasLeft(name, ClusterCommands.status(client))) sleep(name, deadline);
                return;
            } catch (RpcException | RpcClient.AuthenticationException e) {
                report("Asking another member: " + e.getMessage());
                sleep(name, deadline);
            }
        }
    }

    private static void sleep(String name, long deadlineNanos) throws InterruptedException {
        if (System.nanoTime() - deadlineNanos > 0) {
            throw CommandException.error(
                    name + " has not left yet, and the drain continues: see \"actdctl cluster status\"");
        }
        Thread.sleep(POLL_INTERVAL);
    }

    private boolean hasLeft(String name, ClusterStatusResponse status) {
        var managed = status.getManaged();
        if (!managed.getDrainedList().contains(name)) {
            if (managed.getVersion() > drainedVersion) {
                throw CommandException.error("the drain of " + name + " was cancelled");
            }
            return false;
        }
        drainedVersion = managed.getVersion();
        var member = members(status).filter(each -> each.getName().equals(name)).findAny();
        if (member.isEmpty()) return true;
        if (managed.getSettings().getPaused()) {
            throw CommandException.error(
                    "managed membership is paused: " + name + " will leave after \"actdctl cluster resume\"");
        }
        report(
                member.get().getIsLearner()
                        ? "Waiting for the leader to remove " + name
                        : "Waiting for a replica to take the vote of " + name);
        return false;
    }

    private void report(String step) {
        if (!step.equals(progress)) printError(step);
        progress = step;
    }

    private static Stream<Member> members(ClusterStatusResponse status) {
        return status.getMembersList().stream().map(MemberStatus::getMember);
    }
}
