package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.rpc.RpcException;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.ResponseHeader;
import java.util.Base64;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "lease",
        description = "Manages leases, which delete their keys on expiry.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            LeaseCommands.Grant.class,
            LeaseCommands.Revoke.class,
            LeaseCommands.TimeToLive.class,
            LeaseCommands.All.class,
            LeaseCommands.KeepAlive.class
        })
final class LeaseCommands extends CommandGroup {
    private static final int LOST = 2;

    static String hex(long lease) {
        return "%016x".formatted(lease);
    }

    static long id(String word) {
        return GoText.number(
                word, 16, true, "bad lease ID arg (", "), expecting ID in Hex", CommandException.BAD_ARGUMENTS);
    }

    /** Inlines the header's fields: in lease responses, Go embeds the header. */
    private static String json(ResponseHeader header, String more) {
        return "{" + new GoJson(false).fields(header) + more + "}";
    }

    @Command(name = "grant", description = "Creates a lease: grant SECONDS.")
    static final class Grant extends ClientCommand {
        @Override
        int run() {
            requireWords(1, 1, "lease grant command needs TTL argument");
            requireFormat("simple", "json", "protobuf", "fields");
            long ttl = GoText.number(words.getFirst(), 10, true, "bad TTL (", ")", CommandException.BAD_ARGUMENTS);
            var request = LeaseGrantRequest.newBuilder().setTTL(ttl).build();
            var answer = ask(LeaseGrpc.getLeaseGrantMethod(), request);
            if (format().equals("json")) {
                line(json(
                        answer.getHeader(),
                        ",\"ID\":" + answer.getID() + ",\"TTL\":" + answer.getTTL() + ",\"Error\":"
                                + GoJson.string(answer.getError())));
                return 0;
            }
            return show(
                    answer,
                    () -> line("lease " + hex(answer.getID()) + " granted with TTL(" + answer.getTTL() + "s)"),
                    () -> {
                        fields(answer.getHeader());
                        line("\"ID\" : " + answer.getID());
                        line("\"TTL\" : " + answer.getTTL());
                    });
        }
    }

    @Command(name = "revoke", description = "Revokes a lease and deletes its keys: revoke ID.")
    static final class Revoke extends ClientCommand {
        @Override
        int run() {
            requireWords(1, 1, "lease revoke command needs 1 argument");
            long id = id(words.getFirst());
            try {
                var request = LeaseRevokeRequest.newBuilder().setID(id).build();
                var answer = ask(LeaseGrpc.getLeaseRevokeMethod(), request);
                return done(answer, answer.getHeader(), "lease " + hex(id) + " revoked");
            } catch (RpcException e) {
                throw CommandException.error("failed to revoke lease (" + e.text() + ")");
            }
        }
    }

    @Command(name = "timetolive", description = "Prints the remaining TTL of a lease: timetolive ID.")
    static final class TimeToLive extends ClientCommand {
        @Option(names = "--keys", description = "also lists the attached keys")
        boolean keys;

        @Override
        int run() {
            requireWords(1, 1, "lease timetolive command needs lease ID as argument");
            requireFormat("simple", "json", "protobuf", "fields");
            var request = LeaseTimeToLiveRequest.newBuilder()
                    .setID(id(words.getFirst()))
                    .setKeys(keys)
                    .build();
            var answer = ask(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
            if (format().equals("json")) {
                line(json(answer));
                return 0;
            }
            return show(answer, () -> line(simple(answer)), () -> {
                fields(answer.getHeader());
                line("\"ID\" : " + answer.getID());
                line("\"TTL\" : " + answer.getTTL());
                line("\"GrantedTTL\" : " + answer.getGrantedTTL());
                answer.getKeysList().forEach(key -> line("\"Key\" : " + GoText.quoted(key)));
            });
        }

        private static String json(LeaseTimeToLiveResponse answer) {
            var attached = answer.getKeysList().stream()
                    .map(key -> "\"" + Base64.getEncoder().encodeToString(key.toByteArray()) + "\"")
                    .collect(Collectors.joining(",", "[", "]"));
            return LeaseCommands.json(
                    answer.getHeader(),
                    ",\"id\":" + answer.getID() + ",\"ttl\":" + answer.getTTL()
                            + ",\"granted-ttl\":" + answer.getGrantedTTL()
                            + ",\"keys\":" + (answer.getKeysCount() == 0 ? "null" : attached));
        }

        private String simple(LeaseTimeToLiveResponse answer) {
            var lease = "lease " + hex(answer.getID());
            if (answer.getGrantedTTL() == 0 && answer.getTTL() == -1) return lease + " already expired";
            var text =
                    lease + " granted with TTL(" + answer.getGrantedTTL() + "s), remaining(" + answer.getTTL() + "s)";
            var attached =
                    answer.getKeysList().stream().map(key -> key.toStringUtf8()).collect(Collectors.joining(" "));
            return keys ? text + ", attached keys([" + attached + "])" : text;
        }
    }

    @Command(name = "list", description = "Lists all leases.")
    static final class All extends ClientCommand {
        @Override
        int run() {
            requireFormat("simple", "json", "protobuf", "fields");
            var answer = ask(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
            if (format().equals("json")) {
                var leases = answer.getLeasesList().stream()
                        .map(lease -> "{\"id\":" + lease.getID() + "}")
                        .collect(Collectors.joining(",", "[", "]"));
                line(json(answer.getHeader(), ",\"leases\":" + leases));
                return 0;
            }
            return show(
                    answer,
                    () -> {
                        line("found " + answer.getLeasesCount() + " leases");
                        answer.getLeasesList().forEach(lease -> line(hex(lease.getID())));
                    },
                    () -> {
                        fields(answer.getHeader());
                        answer.getLeasesList().forEach(lease -> line("\"ID\" : " + lease.getID()));
                    });
        }
    }

    @Command(name = "keep-alive", description = "Keeps a lease alive until interrupted: keep-alive ID.")
    static final class KeepAlive extends ClientCommand {
        @Option(names = "--once", description = "sends a single keep-alive and exits")
        boolean once;

        @Override
        int run() {
            requireWords(1, 1, "lease keep-alive command needs lease ID as argument");
            requireFormat("simple", "json", "protobuf", "fields");
            long id = id(words.getFirst());
            var request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
            try (var stream = remote().stream(LeaseGrpc.getLeaseKeepAliveMethod())) {
                while (true) {
                    stream.send(request, once);
                    var answer = stream.next(flags().timeout().toNanos());
                    if (answer == null || answer.getTTL() <= 0) return gone(id);
                    print(answer);
                    flush();
                    if (once) return 0;
                    Thread.sleep(Math.max(1, answer.getTTL() * 1000 / 3));
                }
            } catch (InterruptedException e) {
                return 1;
            }
        }

        private int gone(long id) {
            if (once) throw new CommandException(LOST, "etcdserver: requested lease not found");
            line("lease " + hex(id) + " expired or revoked.");
            return 0;
        }

        private void print(LeaseKeepAliveResponse answer) {
            if (format().equals("json")) {
                line(json(answer.getHeader(), ",\"ID\":" + answer.getID() + ",\"TTL\":" + answer.getTTL()));
                return;
            }
            show(
                    answer,
                    () -> line("lease " + hex(answer.getID()) + " keepalived with TTL(" + answer.getTTL() + ")"),
                    () -> {
                        fields(answer.getHeader());
                        line("\"ID\" : " + answer.getID());
                        line("\"TTL\" : " + answer.getTTL());
                    });
        }
    }
}
