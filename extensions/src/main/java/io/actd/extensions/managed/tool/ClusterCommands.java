package io.actd.extensions.managed.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.Table;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.MembershipSetRequest;
import io.actd.protocol.extension.MembershipSettings;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "cluster",
        description = "Shows the cluster's health, and controls managed membership. Needs actd.",
        subcommands = {
            ClusterCommands.Status.class,
            ClusterCommands.SetCommand.class,
            ClusterCommands.Pause.class,
            ClusterCommands.Resume.class,
            DrainCommand.class
        })
public final class ClusterCommands extends CommandGroup {

    static ClusterStatusResponse status(RpcClient client) {
        return client.call(ExtensionGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance());
    }

    private static void set(ClientCommand command, String name, MembershipSettings.Builder settings) {
        command.requireArgs(0, 0, "cluster " + name + " takes no arguments");
        command.requireFormat("simple", "json", "protobuf");
        var response = command.call(
                ExtensionGrpc.getMembershipSetMethod(),
                MembershipSetRequest.newBuilder().setSettings(settings).build());
        command.printFormatted(response, () -> command.println(ClusterReport.describe(response.getSettings())));
    }

    @Command(
            name = "status",
            description = {
                "Shows each member's role, zone, health and lag, and what was changed and why.",
                "",
                "This is the view of the first reachable endpoint, and needs no quorum."
                        + " LAG counts log entries that are not yet applied."
                        + " PEKKO is Pekko Cluster's view. The exit status is 1 without a quorum or a leader."
            })
    static final class Status extends ClientCommand {
        @Option(names = "--changes", description = "number of recent changes to show, up to 100 (default 10)")
        int changes = 10;

        @Override
        protected void run() {
            requireArgs(0, 0, "cluster status takes no arguments");
            requireFormat("simple", "table", "json");
            if (changes < 0) throw badArguments("--changes must not be negative");
            var status = RpcClient.callWithoutQuorum(
                    flags().settings(),
                    ExtensionGrpc.getClusterStatusMethod(),
                    ClusterStatusRequest.getDefaultInstance());
            var report = new ClusterReport(status, changes);
            if (format().equals("json")) println(report.json());
            else print(report.text(format().equals("table") ? Table::toString : Table::toPlainString));
            if (!report.isAvailable()) exitStatus = CommandException.ERROR;
        }
    }

    @Command(
            name = "set",
            description = "Changes the settings of managed membership. An omitted setting keeps its value.",
            footer = {"", "Example:", "  actdctl cluster set --voters 5 --voter-grace-period 5m"})
    static final class SetCommand extends ClientCommand {
        @Option(names = "--voters", description = "wanted number of voters: 3 or 5")
        @Nullable
        Integer voters;

        @Option(names = "--leader-zone", description = "preferred zone of the leader; '' for none")
        @Nullable
        String leaderZone;

        @Option(names = "--voter-grace-period", description = "time after which a silent voter is replaced, e.g. 1m")
        @Nullable
        String voterGrace;

        @Option(names = "--replica-grace-period", description = "time after which a silent replica is removed, e.g. 1h")
        @Nullable
        String replicaGrace;

        @Override
        protected void run() {
            var settings = MembershipSettings.newBuilder();
            if (voters != null) settings.setVoters(voters);
            if (leaderZone != null) settings.setLeaderZone(leaderZone);
            if (voterGrace != null) {
                settings.setVoterGraceMillis(
                        GoText.duration("voter-grace-period", voterGrace).toMillis());
            }
            if (replicaGrace != null) {
                settings.setReplicaGraceMillis(
                        GoText.duration("replica-grace-period", replicaGrace).toMillis());
            }
            if (settings.getAllFields().isEmpty()) {
                throw badArguments("cluster set needs a setting, such as --voters 5");
            }
            set(this, "set", settings);
        }
    }

    @Command(
            name = "pause",
            description = {
                "Stops automatic membership changes.",
                "",
                "Failed voters are not replaced, and drains wait. New processes still join as replicas."
                        + " \"member add\", \"member promote\" and \"member remove\" work as in etcd."
            })
    static final class Pause extends ClientCommand {
        @Override
        protected void run() {
            set(this, "pause", MembershipSettings.newBuilder().setPaused(true));
        }
    }

    @Command(name = "resume", description = "Resumes automatic membership changes.")
    static final class Resume extends ClientCommand {
        @Override
        protected void run() {
            set(this, "resume", MembershipSettings.newBuilder().setPaused(false));
        }
    }
}
