package io.actd.cli.actdctl.cluster;

import com.google.protobuf.Message;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.MemberNames;
import io.actd.extensions.api.tool.Table;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberAddResponse;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MemberUpdateRequest;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "member",
        description = "Manages cluster membership.",
        subcommands = {
            MemberCommands.ListCommand.class,
            MemberCommands.Add.class,
            MemberCommands.Remove.class,
            MemberCommands.Update.class,
            MemberCommands.Promote.class
        })
public final class MemberCommands extends CommandGroup {
    private static final String[] COLUMNS = {"ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"};

    /** Formats an ID as etcdctl does: padded with spaces to 16 digits. */
    private static String hex(long id) {
        return "%16s".formatted(Long.toHexString(id));
    }

    private abstract static class ChangeCommand extends ClientCommand {
        final long memberId() {
            requireArgs(1, 1, "member ID is not provided");
            return MemberNames.read(client()).id(args.getFirst(), "bad member ID arg (", "), expecting ID in Hex");
        }

        final void printChange(Message response, long id, String change) {
            printHeaderOnly(
                    response,
                    "Member " + hex(id) + " " + change + " cluster "
                            + hex(header(response).getClusterId()));
        }
    }

    @Command(name = "list", description = "Lists all members.")
    static final class ListCommand extends ClientCommand {
        @Option(names = "--consistency", description = "l for linearizable, s for serializable (default l)")
        String consistency = "l";

        @Override
        protected void run() {
            var request = MemberListRequest.newBuilder().setLinearizable(!consistency.equals("s"));
            var response = call(ClusterGrpc.getMemberListMethod(), request.build());
            switch (format()) {
                case "table" ->
                    print(new Table(COLUMNS)
                            .rows(response.getMembersList(), ListCommand::cells)
                            .toString());
                case "json" -> println(GoJson.object(response, flags().hex));
                default ->
                    printFormatted(
                            response,
                            () -> response.getMembersList()
                                    .forEach(member -> println(String.join(", ", cells(member)))),
                            () -> response.getMembersList().forEach(this::fields));
            }
        }

        private static List<String> cells(Member member) {
            return List.of(
                    Long.toHexString(member.getID()),
                    member.getName().isEmpty() ? "unstarted" : "started",
                    member.getName(),
                    String.join(",", member.getPeerURLsList()),
                    String.join(",", member.getClientURLsList()),
                    Boolean.toString(member.getIsLearner()));
        }

        private void fields(Member member) {
            printField("ID", idText(member.getID()));
            printField("Name", GoText.quote(member.getName()));
            member.getPeerURLsList().forEach(url -> printField("PeerURL", GoText.quote(url)));
            member.getClientURLsList().forEach(url -> printField("ClientURL", GoText.quote(url)));
            printField("IsLearner", member.getIsLearner());
            println("");
        }
    }

    @Command(
            name = "add",
            customSynopsis = "NAME --peer-urls URL,...",
            description = "Adds a member and prints the settings to start it with.",
            footer = {"", "Example:", "  actdctl member add m4 --peer-urls http://10.0.0.4:2380 --learner"})
    static final class Add extends ClientCommand {
        @Option(names = "--peer-urls", description = "peer URLs of the new member")
        String peerUrls = "";

        @Option(names = "--learner", description = "adds a non-voting learner")
        boolean learner;

        @Override
        protected void run() {
            requireArgs(1, 1, args.isEmpty() ? "member name not provided" : "too many arguments");
            if (peerUrls.isEmpty()) throw badArguments("member peer urls not provided");
            requireFormat("simple", "json", "protobuf");
            var request = MemberAddRequest.newBuilder()
                    .addAllPeerURLs(List.of(peerUrls.split(",")))
                    .setIsLearner(learner);
            var response = call(ClusterGrpc.getMemberAddMethod(), request.build());
            printFormatted(response, () -> simple(response));
        }

        private void simple(MemberAddResponse response) {
            long id = response.getMember().getID();
            println("Member " + hex(id) + " added " + (learner ? "as learner " : "") + "to cluster "
                    + hex(response.getHeader().getClusterId()));
            var name = args.getFirst();
            var cluster = new ArrayList<String>();
            for (var member : response.getMembersList()) {
                for (var url : member.getPeerURLsList()) {
                    cluster.add((member.getID() == id ? name : member.getName()) + "=" + url);
                }
            }
            println("");
            println("ETCD_NAME=" + GoText.quote(name));
            println("ETCD_INITIAL_CLUSTER=" + GoText.quote(String.join(",", cluster)));
            println("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + GoText.quote(peerUrls));
            println("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
        }
    }

    @Command(name = "remove", customSynopsis = "NAME|ID", description = "Removes a member permanently.")
    static final class Remove extends ChangeCommand {
        @Override
        protected void run() {
            long id = memberId();
            var request = MemberRemoveRequest.newBuilder().setID(id).build();
            printChange(call(ClusterGrpc.getMemberRemoveMethod(), request), id, "removed from");
        }
    }

    @Command(
            name = "update",
            customSynopsis = "NAME|ID --peer-urls URL,...",
            description = "Updates the peer URLs of a member.")
    static final class Update extends ChangeCommand {
        @Option(names = "--peer-urls", description = "new peer URLs")
        String peerUrls = "";

        @Override
        protected void run() {
            if (args.size() == 1 && peerUrls.isEmpty()) throw badArguments("member peer urls not provided");
            long id = memberId();
            var request = MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(List.of(peerUrls.split(",")));
            printChange(call(ClusterGrpc.getMemberUpdateMethod(), request.build()), id, "updated in");
        }
    }

    @Command(name = "promote", customSynopsis = "NAME|ID", description = "Promotes a learner to a voting member.")
    static final class Promote extends ChangeCommand {
        @Override
        protected void run() {
            long id = memberId();
            var request = MemberPromoteRequest.newBuilder().setID(id).build();
            printChange(call(ClusterGrpc.getMemberPromoteMethod(), request), id, "promoted in");
        }
    }
}
