package io.actd.cli.actdctl.lease;

import com.google.protobuf.Message;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.GoText;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import java.time.Duration;
import java.util.function.UnaryOperator;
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
public final class LeaseCommands extends CommandGroup {
    private static final int LOST = 2;

    static long id(String arg) {
        return GoText.number(
                arg, 16, true, "bad lease ID arg (", "), expecting ID in Hex", CommandException.BAD_ARGUMENTS);
    }

    private abstract static class LeaseCommand extends ClientCommand {
        /** @param json adds to the fields of the header, which Go embeds in the responses about leases */
        final void print(Message response, UnaryOperator<GoJson> json, Runnable simple, Runnable fields) {
            if (format().equals("json")) println(json.apply(GoJson.object(header(response), false)));
            else printFormatted(response, simple, fields);
        }
    }

    @Command(name = "grant", customSynopsis = "SECONDS", description = "Creates a lease.")
    static final class Grant extends LeaseCommand {
        @Override
        protected void run() {
            requireArgs(1, 1, "lease grant command needs TTL argument");
            requireFormat("simple", "json", "protobuf", "fields");
            long ttl = GoText.number(args.getFirst(), 10, true, "bad TTL (", ")", CommandException.BAD_ARGUMENTS);
            var request = LeaseGrantRequest.newBuilder().setTTL(ttl).build();
            var response = call(LeaseGrpc.getLeaseGrantMethod(), request);
            print(
                    response,
                    json -> json.put("ID", response.getID())
                            .put("TTL", response.getTTL())
                            .put("Error", response.getError()),
                    () -> println("lease " + GoText.leaseId(response.getID()) + " granted with TTL(" + response.getTTL()
                            + "s)"),
                    () -> {
                        printField("ID", response.getID());
                        printField("TTL", response.getTTL());
                    });
        }
    }

    @Command(name = "revoke", customSynopsis = "ID", description = "Revokes a lease and deletes its keys.")
    static final class Revoke extends LeaseCommand {
        @Override
        protected void run() {
            requireArgs(1, 1, "lease revoke command needs 1 argument");
            long id = id(args.getFirst());
            try {
                var request = LeaseRevokeRequest.newBuilder().setID(id).build();
                var response = call(LeaseGrpc.getLeaseRevokeMethod(), request);
                printHeaderOnly(response, "lease " + GoText.leaseId(id) + " revoked");
            } catch (RpcException e) {
                throw CommandException.error("failed to revoke lease (" + e.text() + ")");
            }
        }
    }

    @Command(name = "timetolive", customSynopsis = "ID", description = "Prints the remaining TTL of a lease.")
    static final class TimeToLive extends LeaseCommand {
        @Option(names = "--keys", description = "also lists the attached keys")
        boolean keys;

        @Override
        protected void run() {
            requireArgs(1, 1, "lease timetolive command needs lease ID as argument");
            requireFormat("simple", "json", "protobuf", "fields");
            var request = LeaseTimeToLiveRequest.newBuilder()
                    .setID(id(args.getFirst()))
                    .setKeys(keys)
                    .build();
            var response = call(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
            print(
                    response,
                    json -> json.put("id", response.getID())
                            .put("ttl", response.getTTL())
                            .put("granted-ttl", response.getGrantedTTL())
                            .put("keys", response.getKeysCount() == 0 ? null : response.getKeysList()),
                    () -> println(simple(response)),
                    () -> {
                        printField("ID", response.getID());
                        printField("TTL", response.getTTL());
                        printField("GrantedTTL", response.getGrantedTTL());
                        response.getKeysList().forEach(key -> printField("Key", GoText.quote(key)));
                    });
        }

        private String simple(LeaseTimeToLiveResponse response) {
            var lease = "lease " + GoText.leaseId(response.getID());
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
    static final class ListCommand extends LeaseCommand {
        @Override
        protected void run() {
            requireFormat("simple", "json", "protobuf", "fields");
            var response = call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
            var leases = response.getLeasesList().stream().map(lease -> new GoJson().put("id", lease.getID()));
            print(
                    response,
                    json -> json.put("leases", leases.toList()),
                    () -> {
                        println("found " + response.getLeasesCount() + " leases");
                        response.getLeasesList().forEach(lease -> println(GoText.leaseId(lease.getID())));
                    },
                    () -> response.getLeasesList().forEach(lease -> printField("ID", lease.getID())));
        }
    }

    @Command(name = "keep-alive", customSynopsis = "ID", description = "Keeps a lease alive until interrupted.")
    static final class KeepAlive extends LeaseCommand {
        @Option(names = "--once", description = "sends a single keep-alive and exits")
        boolean once;

        @Override
        protected void run() throws InterruptedException {
            requireArgs(1, 1, "lease keep-alive command needs lease ID as argument");
            requireFormat("simple", "json", "protobuf", "fields");
            long id = id(args.getFirst());
            var request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
            var first = client().call(LeaseGrpc.getLeaseKeepAliveMethod(), request);
            if (first.getTTL() > 0) {
                print(first);
                if (once) return;
                var ttl = Duration.ofSeconds(first.getTTL());
                Thread.sleep(ttl.dividedBy(3));
                Session.keepAlive(
                        client().settings(),
                        id,
                        ttl,
                        ttl.dividedBy(3),
                        (response, sentNanos) -> print(response),
                        () -> false);
            }
            if (once) throw new CommandException(LOST, "etcdserver: requested lease not found");
            println("lease " + GoText.leaseId(id) + " expired or revoked.");
        }

        private void print(LeaseKeepAliveResponse response) {
            print(
                    response,
                    json -> json.put("ID", response.getID()).put("TTL", response.getTTL()),
                    () -> println("lease " + GoText.leaseId(response.getID()) + " keepalived with TTL("
                            + response.getTTL() + ")"),
                    () -> {
                        printField("ID", response.getID());
                        printField("TTL", response.getTTL());
                    });
            flush();
        }
    }
}
