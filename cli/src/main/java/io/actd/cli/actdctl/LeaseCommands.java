package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.ResponseHeader;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "lease",
        description = "Manages leases, which delete their keys on expiry.",
        subcommands = {
            LeaseCommands.Grant.class,
            LeaseCommands.Revoke.class,
            LeaseCommands.TimeToLive.class,
            LeaseCommands.ListCommand.class,
            LeaseCommands.KeepAlive.class
        })
final class LeaseCommands extends CommandGroup {
    private static final int LOST = 2;

    static String hex(long lease) {
        return "%016x".formatted(lease);
    }

    static long id(String arg) {
        return GoText.number(
                arg, 16, true, "bad lease ID arg (", "), expecting ID in Hex", CommandException.BAD_ARGUMENTS);
    }

    /** Inlines the header's fields: in lease responses, Go embeds the header. */
    private static GoJson json(ResponseHeader header) {
        return GoJson.object(header, false);
    }

    @Command(name = "grant", customSynopsis = "SECONDS", description = "Creates a lease.")
    static final class Grant extends ClientCommand {
        @Override
        int run() {
            requireArgs(1, 1, "lease grant command needs TTL argument");
            requireFormat("simple", "json", "protobuf", "fields");
            long ttl = GoText.number(args.getFirst(), 10, true, "bad TTL (", ")", CommandException.BAD_ARGUMENTS);
            var request = LeaseGrantRequest.newBuilder().setTTL(ttl).build();
            var response = call(LeaseGrpc.getLeaseGrantMethod(), request);
            if (format().equals("json")) {
                println(json(response.getHeader())
                        .put("ID", response.getID())
                        .put("TTL", response.getTTL())
                        .put("Error", response.getError()));
                return 0;
            }
            return printFormatted(
                    response,
                    () -> println("lease " + hex(response.getID()) + " granted with TTL(" + response.getTTL() + "s)"),
                    () -> {
                        printFields(response.getHeader());
                        println("\"ID\" : " + response.getID());
                        println("\"TTL\" : " + response.getTTL());
                    });
        }
    }

    @Command(name = "revoke", customSynopsis = "ID", description = "Revokes a lease and deletes its keys.")
    static final class Revoke extends ClientCommand {
        @Override
        int run() {
            requireArgs(1, 1, "lease revoke command needs 1 argument");
            long id = id(args.getFirst());
            try {
                var request = LeaseRevokeRequest.newBuilder().setID(id).build();
                var response = call(LeaseGrpc.getLeaseRevokeMethod(), request);
                return printHeaderOnly(response, response.getHeader(), "lease " + hex(id) + " revoked");
            } catch (RpcException e) {
                throw CommandException.error("failed to revoke lease (" + e.text() + ")");
            }
        }
    }

    @Command(name = "timetolive", customSynopsis = "ID", description = "Prints the remaining TTL of a lease.")
    static final class TimeToLive extends ClientCommand {
        @Option(names = "--keys", description = "also lists the attached keys")
        boolean keys;

        @Override
        int run() {
            requireArgs(1, 1, "lease timetolive command needs lease ID as argument");
            requireFormat("simple", "json", "protobuf", "fields");
            var request = LeaseTimeToLiveRequest.newBuilder()
                    .setID(id(args.getFirst()))
                    .setKeys(keys)
                    .build();
            var response = call(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
            if (format().equals("json")) {
                println(json(response.getHeader())
                        .put("id", response.getID())
                        .put("ttl", response.getTTL())
                        .put("granted-ttl", response.getGrantedTTL())
                        .put("keys", response.getKeysCount() == 0 ? null : response.getKeysList()));
                return 0;
            }
            return printFormatted(response, () -> println(simple(response)), () -> {
                printFields(response.getHeader());
                println("\"ID\" : " + response.getID());
                println("\"TTL\" : " + response.getTTL());
                println("\"GrantedTTL\" : " + response.getGrantedTTL());
                response.getKeysList().forEach(key -> println("\"Key\" : " + GoText.quote(key)));
            });
        }

        private String simple(LeaseTimeToLiveResponse response) {
            var lease = "lease " + hex(response.getID());
            if (response.getGrantedTTL() == 0 && response.getTTL() == -1) return lease + " already expired";
            var text = lease + " granted with TTL(" + response.getGrantedTTL() + "s), remaining(" + response.getTTL()
                    + "s)";
            var attached = response.getKeysList().stream()
                    .map(key -> key.toStringUtf8())
                    .collect(Collectors.joining(" "));
            return keys ? text + ", attached keys([" + attached + "])" : text;
        }
    }

    @Command(name = "list", description = "Lists all leases.")
    static final class ListCommand extends ClientCommand {
        @Override
        int run() {
            requireFormat("simple", "json", "protobuf", "fields");
            var response = call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
            if (format().equals("json")) {
                var leases = response.getLeasesList().stream().map(lease -> new GoJson().put("id", lease.getID()));
                println(json(response.getHeader()).put("leases", leases.toList()));
                return 0;
            }
            return printFormatted(
                    response,
                    () -> {
                        println("found " + response.getLeasesCount() + " leases");
                        response.getLeasesList().forEach(lease -> println(hex(lease.getID())));
                    },
                    () -> {
                        printFields(response.getHeader());
                        response.getLeasesList().forEach(lease -> println("\"ID\" : " + lease.getID()));
                    });
        }
    }

    @Command(name = "keep-alive", customSynopsis = "ID", description = "Keeps a lease alive until interrupted.")
    static final class KeepAlive extends ClientCommand {
        @Option(names = "--once", description = "sends a single keep-alive and exits")
        boolean once;

        @Override
        int run() {
            requireArgs(1, 1, "lease keep-alive command needs lease ID as argument");
            requireFormat("simple", "json", "protobuf", "fields");
            long id = id(args.getFirst());
            var request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
            try (var stream = client().stream(LeaseGrpc.getLeaseKeepAliveMethod())) {
                while (true) {
                    stream.send(request, once);
                    var response = stream.next(flags().timeout().toNanos());
                    if (response == null || response.getTTL() <= 0) return onExpired(id);
                    print(response);
                    flush();
                    if (once) return 0;
                    Thread.sleep(Math.max(1, response.getTTL() * 1000 / 3));
                }
            } catch (InterruptedException e) {
                return 1;
            }
        }

        private int onExpired(long id) {
            if (once) throw new CommandException(LOST, "etcdserver: requested lease not found");
            println("lease " + hex(id) + " expired or revoked.");
            return 0;
        }

        private void print(LeaseKeepAliveResponse response) {
            if (format().equals("json")) {
                println(json(response.getHeader()).put("ID", response.getID()).put("TTL", response.getTTL()));
                return;
            }
            printFormatted(
                    response,
                    () -> println("lease " + hex(response.getID()) + " keepalived with TTL(" + response.getTTL() + ")"),
                    () -> {
                        printFields(response.getHeader());
                        println("\"ID\" : " + response.getID());
                        println("\"TTL\" : " + response.getTTL());
                    });
        }
    }
}
