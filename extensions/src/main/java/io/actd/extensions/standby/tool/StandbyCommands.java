package io.actd.extensions.standby.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.EtcdError;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyState.Phase;
import java.time.Instant;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "standby",
        description = "Shows a cluster that runs with --standby-of, and has it take over. Needs actd.",
        subcommands = {
            StandbyCommands.Status.class,
            StandbyCommands.Promote.class,
            StandbyCommands.Abort.class,
            StandbyCommands.Finish.class,
            StandbyCommands.Reseed.class
        })
public final class StandbyCommands extends CommandGroup {
    @Command(
            name = "status",
            description = {
                "Shows the phase, the lag, and when the hashes last agreed.",
                "",
                "This is the view of the first reachable endpoint. The exit status is 1 unless the standby follows its source without a problem, or has taken over."
            })
    static final class Status extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "standby status takes no arguments");
            requireFormat("simple", "json");
            var cluster = RpcClient.callWithoutQuorum(
                    flags().settings(),
                    ExtensionGrpc.getClusterStatusMethod(),
                    ClusterStatusRequest.getDefaultInstance());
            if (!cluster.hasStandby()) throw CommandException.error(EtcdError.NOT_A_STANDBY.text());
            var status = cluster.getStandby();
            var state = status.getState();
            var phase = state.getPhase().name().toLowerCase(Locale.ROOT);
            var problem = state.getProblem().isEmpty() ? status.getSourceError() : state.getProblem();
            boolean promoted = state.getPromotedRevision() > 0;
            if (!promoted
                    && (state.getPhase() != Phase.FOLLOWING
                            || !problem.isEmpty()
                            || state.getUsersOutdated()
                            || status.getExposed())) {
                exitStatus = CommandException.ERROR;
            }
            if (format().equals("json")) {
                println(GoJson.object(status, true)
                        .put("state", GoJson.object(state, true).put("phase", phase)));
                return;
            }
            printTable(cluster, phase, problem);
        }

        private void printTable(ClusterStatusResponse cluster, String phase, String problem) {
            var status = cluster.getStandby();
            var state = status.getState();
            boolean promoted = state.getPromotedRevision() > 0;
            printLine("Source", state.getSource());
            printLine("Phase", phase);
            printLine("Progress", state.getProgress());
            printLine(
                    "Revision",
                    cluster.getHeader().getRevision()
                            + (promoted ? ", took over at " + state.getPromotedRevision() : ""));
            if (!promoted) {
                printLine("Writes", status.getForwardsWrites() ? "forwarded to the source" : "refused");
                var revisions = status.getSourceError().isEmpty() ? status.getLagRevisions() : "an unknown number of";
                printLine(
                        "Lag",
                        String.format(Locale.ROOT, "%s revisions, %.1f s", revisions, status.getLagMillis() / 1e3));
            }
            printLine(
                    "Hashes",
                    state.getVerifiedRevision() == 0
                            ? "not compared yet"
                            : "agreed at revision " + state.getVerifiedRevision() + ", "
                                    + PointInTime.text(Instant.ofEpochMilli(state.getVerifiedUnixMillis())));
            printLine("Aborted", state.getAbortReason());
            printLine("Problem", problem);
            if (!promoted && state.getUsersOutdated()) {
                println("The standby serves no data until it has copied the users again.");
            }
        }

        private void printLine(String name, String value) {
            if (!value.isEmpty()) println("%-10s%s".formatted(name + ":", value));
        }
    }

    abstract static class Change extends ClientCommand {
        @Option(names = "--dry-run", description = "runs only the checks")
        boolean dryRun;

        final void send(Action action, StandbyChangeRequest.Builder request) {
            requireArgs(0, 0, "this command takes no arguments");
            requireFormat("simple", "json");
            var response = client().call(
                            ExtensionGrpc.getStandbyChangeMethod(),
                            request.setAction(action).setDryRun(dryRun).build(),
                            flags().scanTimeout());
            printFormatted(response, () -> response.getNotesList().forEach(this::println));
        }
    }

    @Command(
            name = "promote",
            description = {
                "Takes over from the source without losing a write.",
                "",
                "It refuses while the standby lags, or other clients may use the source. Otherwise it compares the hashes, fences the source with the alarm CORRUPT, copies the last changes, and opens for writes. If that fails, the standby lifts the fence by itself."
            })
    static final class Promote extends Change {
        @Option(names = "--force", description = "takes over from a source that is lost, with its last writes")
        boolean force;

        @Option(
                names = "--ignore-clients",
                description = "takes over although other clients use the source, or although that cannot be checked")
        boolean ignoreClients;

        @Option(names = "--bump-revision", description = "what --force adds to the revision (default 1000000000)")
        long bumpRevision;

        @Override
        protected void run() {
            if (bumpRevision != 0 && !force) throw badArguments("--bump-revision needs --force");
            send(
                    Action.PROMOTE,
                    StandbyChangeRequest.newBuilder()
                            .setForce(force)
                            .setBumpRevision(bumpRevision)
                            .setIgnoreClients(ignoreClients));
        }
    }

    @Command(name = "abort", description = "Gives up a running takeover, so that the source accepts writes again.")
    static final class Abort extends Change {
        @Override
        protected void run() {
            send(Action.ABORT, StandbyChangeRequest.newBuilder());
        }
    }

    @Command(
            name = "finish",
            description = {
                "Declares that the former source is stopped for good.",
                "",
                "Until then, a lease that a client may still renew on the source does not expire."
            })
    static final class Finish extends Change {
        @Option(names = "--force", description = "finishes although an address of the source accepts connections")
        boolean force;

        @Override
        protected void run() {
            send(Action.FINISH, StandbyChangeRequest.newBuilder().setForce(force));
        }
    }

    @Command(name = "reseed", description = "Discards the data of the standby, and copies the source again.")
    static final class Reseed extends Change {
        @Override
        protected void run() {
            send(Action.RESEED, StandbyChangeRequest.newBuilder());
        }
    }
}
