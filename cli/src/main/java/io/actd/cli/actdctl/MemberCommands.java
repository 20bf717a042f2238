package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.Table;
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
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            MemberCommands.All.class,
            MemberCommands.Add.class,
            MemberCommands.Remove.class,
            MemberCommands.Update.class,
            MemberCommands.Promote.class
        })
final class MemberCommands extends CommandGroup {
    private static final String[] COLUMNS = {"ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"};

    /** Formats an ID as etcdctl does: padded with spaces to 16 digits. */
    private static String hex(long id) {
        return "%16s".formatted(Long.toHexString(id));
    }

    private static long id(String word) {
        return GoText.number(
                word, 16, false, "bad member ID arg (", "), expecting ID in Hex", CommandException.BAD_ARGUMENTS);
    }

    @Command(name = "list", description = "Lists all members.")
    static final class All extends ClientCommand {
        @Option(names = "--consistency", description = "l for linearizable, s for serializable (default l)")
        String consistency = "l";

        @Override
        int run() {
            var request = MemberListRequest.newBuilder().setLinearizable(!consistency.equals("s"));
            var answer = ask(ClusterGrpc.getMemberListMethod(), request.build());
            if (format().equals("table")) {
                var table = new Table(COLUMNS);
                answer.getMembersList()
                        .forEach(member -> table.row(cells(member).toArray(String[]::new)));
                print(table.toString());
                return 0;
            }
            if (format().equals("json")) {
                line(new GoJson(flags().hex).text(answer));
                return 0;
            }
            return show(
                    answer,
                    () -> answer.getMembersList().forEach(member -> line(String.join(", ", cells(member)))),
                    () -> {
                        fields(answer.getHeader());
                        answer.getMembersList().forEach(this::fields);
                    });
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
            line("\"ID\" : " + idText(member.getID()));
            line("\"Name\" : " + GoText.quoted(member.getName()));
            member.getPeerURLsList().forEach(url -> line("\"PeerURL\" : " + GoText.quoted(url)));
            member.getClientURLsList().forEach(url -> line("\"ClientURL\" : " + GoText.quoted(url)));
            line("\"IsLearner\" : " + member.getIsLearner());
            line("");
        }
    }

    @Command(
            name = "add",
            description = "Adds a member and prints the settings to start it with: add NAME --peer-urls URL,...",
            footer = {"", "Example:", "  actdctl member add m4 --peer-urls http://10.0.0.4:2380 --learner"})
    static final class Add extends ClientCommand {
        @Option(names = "--peer-urls", description = "peer URLs of the new member")
        String peerUrls = "";

        @Option(names = "--learner", description = "adds a non-voting learner")
        boolean learner;

        @Override
        int run() {
            requireWords(1, 1, words.isEmpty() ? "member name not provided" : "too many arguments");
            if (peerUrls.isEmpty()) throw bad("member peer urls not provided");
            requireFormat("simple", "json", "protobuf");
            var request = MemberAddRequest.newBuilder()
                    .addAllPeerURLs(List.of(peerUrls.split(",")))
                    .setIsLearner(learner);
            var answer = ask(ClusterGrpc.getMemberAddMethod(), request.build());
            return show(answer, () -> simple(answer), null);
        }

        private void simple(MemberAddResponse answer) {
            long id = answer.getMember().getID();
            line("Member " + hex(id) + " added " + (learner ? "as learner " : "") + "to cluster "
                    + hex(answer.getHeader().getClusterId()));
            var name = words.getFirst();
            var cluster = new ArrayList<String>();
            for (var member : answer.getMembersList()) {
                for (var url : member.getPeerURLsList()) {
                    cluster.add((member.getID() == id ? name : member.getName()) + "=" + url);
                }
            }
            line("");
            line("ETCD_NAME=" + GoText.quoted(name));
            line("ETCD_INITIAL_CLUSTER=" + GoText.quoted(String.join(",", cluster)));
            line("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + GoText.quoted(peerUrls));
            line("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
        }
    }

    @Command(name = "remove", description = "Removes a member permanently: remove ID.")
    static final class Remove extends ClientCommand {
        @Override
        int run() {
            requireWords(1, 1, "member ID is not provided");
            long id = id(words.getFirst());
            var request = MemberRemoveRequest.newBuilder().setID(id).build();
            var answer = ask(ClusterGrpc.getMemberRemoveMethod(), request);
            var header = answer.getHeader();
            return done(answer, header, "Member " + hex(id) + " removed from cluster " + hex(header.getClusterId()));
        }
    }

    @Command(name = "update", description = "Updates the peer URLs of a member: update ID --peer-urls URL,...")
    static final class Update extends ClientCommand {
        @Option(names = "--peer-urls", description = "new peer URLs")
        String peerUrls = "";

        @Override
        int run() {
            requireWords(1, 1, "member ID is not provided");
            long id = id(words.getFirst());
            if (peerUrls.isEmpty()) throw bad("member peer urls not provided");
            var request = MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(List.of(peerUrls.split(",")));
            var answer = ask(ClusterGrpc.getMemberUpdateMethod(), request.build());
            var header = answer.getHeader();
            return done(answer, header, "Member " + hex(id) + " updated in cluster " + hex(header.getClusterId()));
        }
    }

    @Command(name = "promote", description = "Promotes a learner to a voting member: promote ID.")
    static final class Promote extends ClientCommand {
        @Override
        int run() {
            requireWords(1, 1, "member ID is not provided");
            long id = id(words.getFirst());
            var request = MemberPromoteRequest.newBuilder().setID(id).build();
            var answer = ask(ClusterGrpc.getMemberPromoteMethod(), request);
            var header = answer.getHeader();
            return done(answer, header, "Member " + hex(id) + " promoted in cluster " + hex(header.getClusterId()));
        }
    }
}
