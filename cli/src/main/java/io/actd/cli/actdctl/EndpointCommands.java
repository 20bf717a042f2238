package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.cli.common.Table;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "endpoint",
        description = "Inspects individual endpoints.",
        subcommands = {EndpointCommands.Health.class, EndpointCommands.Status.class, EndpointCommands.HashKv.class})
final class EndpointCommands extends CommandGroup {
    @Command(name = "health", description = "Checks the health of each endpoint.")
    static final class Health extends PerEndpointCommand {
        private static final String DENIED = "etcdserver: permission denied";

        private record EndpointHealth(String endpoint, boolean healthy, String took, String error) {
            GoJson json() {
                var json = new GoJson()
                        .put("endpoint", endpoint)
                        .put("health", healthy)
                        .put("took", took);
                return error.isEmpty() ? json : json.put("error", error);
            }
        }

        @Override
        int run() {
            requireFormat("simple", "json", "fields", "table");
            var all = servers().stream().map(this::checkHealth).toList();
            switch (format()) {
                case "simple" -> all.forEach(this::simple);
                case "json" ->
                    println(GoJson.of(all.stream().map(EndpointHealth::json).toList()));
                case "fields" -> {
                    for (var result : all) {
                        println("\"Endpoint\" : " + GoText.quote(result.endpoint));
                        println("\"Health\" : " + result.healthy);
                        println("\"Took\" : " + result.took);
                        println("\"Error\" : " + result.error);
                        println("");
                    }
                }
                default -> {
                    var table = new Table("Endpoint", "Health", "Took", "Error");
                    all.forEach(result -> table.row(result.endpoint, "" + result.healthy, result.took, result.error));
                    print(table.toString());
                }
            }
            if (!all.stream().allMatch(EndpointHealth::healthy)) throw CommandException.error("unhealthy cluster");
            return 0;
        }

        private void simple(EndpointHealth result) {
            if (result.healthy) {
                println(result.endpoint + " is healthy: successfully committed proposal: took = " + result.took);
            } else {
                printError(result.endpoint + " is unhealthy: failed to commit proposal: " + result.error);
            }
        }

        private EndpointHealth checkHealth(Server server) {
            long started = System.nanoTime();
            var error = "";
            try (var client = server.client()) {
                var request = RangeRequest.newBuilder().setKey(bytes("health")).build();
                try {
                    client.call(KVGrpc.getRangeMethod(), request);
                } catch (RpcException e) {
                    if (!e.text().equals(DENIED)) throw e;
                }
                var active = client.call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
                if (active.getAlarmsCount() > 0) {
                    error = active.getAlarmsList().stream()
                            .map(alarm -> alarm.getAlarm() + " ")
                            .collect(Collectors.joining("", "Active Alarm(s): ", ""));
                }
            } catch (RpcException e) {
                error = e.text();
            }
            return new EndpointHealth(
                    server.name(), error.isEmpty(), GoText.duration(System.nanoTime() - started), error);
        }
    }

    /** Makes the same call at each endpoint, and prints a row for each response. */
    private abstract static class Report<R> extends PerEndpointCommand {
        abstract List<String> cells(String endpoint, R response);

        abstract void fields(String endpoint, R response);

        final <Q> int report(String subject, MethodDescriptor<Q, R> method, Q request, Duration timeout, Table table) {
            requireFormat("simple", "json", "fields", "table");
            var json = new ArrayList<GoJson>();
            var jsonName = Objects.requireNonNull(method.getBareMethodName());
            int status = 0;
            for (var server : servers()) {
                try (var client = server.client()) {
                    var response = client.call(method, request, timeout);
                    switch (format()) {
                        case "simple" -> println(String.join(", ", cells(server.name(), response)));
                        case "json" ->
                            json.add(new GoJson().put("Endpoint", server.name()).put(jsonName, response));
                        case "fields" -> fields(server.name(), response);
                        default -> table.row(cells(server.name(), response).toArray(String[]::new));
                    }
                } catch (RpcException e) {
                    status = CommandException.ERROR;
                    printError(
                            "Failed to get the " + subject + " of endpoint " + server.name() + " (" + e.text() + ")");
                }
            }
            if (format().equals("json")) println(GoJson.of(json));
            if (format().equals("table")) print(table.toString());
            return status;
        }
    }

    @Command(name = "status", description = "Prints the version, size, role and Raft indexes of each endpoint.")
    static final class Status extends Report<StatusResponse> {
        @Override
        int run() {
            var table = new Table(
                    "Endpoint",
                    "ID",
                    "Version",
                    "Storage Version",
                    "DB Size",
                    "In Use",
                    "Percentage Not In Use",
                    "Quota",
                    "Is Leader",
                    "Is Learner",
                    "Raft Term",
                    "Raft Index",
                    "Raft Applied Index",
                    "Errors",
                    "Downgrade Target Version",
                    "Downgrade Enabled");
            return report(
                    "status",
                    MaintenanceGrpc.getStatusMethod(),
                    StatusRequest.getDefaultInstance(),
                    flags().timeout(),
                    table);
        }

        @Override
        List<String> cells(String endpoint, StatusResponse status) {
            long id = status.getHeader().getMemberId();
            long unused = status.getDbSize() - status.getDbSizeInUse();
            return List.of(
                    endpoint,
                    Long.toHexString(id),
                    status.getVersion(),
                    status.getStorageVersion(),
                    ByteSizes.text(status.getDbSize()),
                    ByteSizes.text(status.getDbSizeInUse()),
                    100 * unused / Math.max(1, status.getDbSize()) + "%",
                    ByteSizes.text(status.getDbSizeQuota()),
                    "" + (status.getLeader() == id),
                    "" + status.getIsLearner(),
                    "" + status.getRaftTerm(),
                    "" + status.getRaftIndex(),
                    "" + status.getRaftAppliedIndex(),
                    String.join(", ", status.getErrorsList()),
                    status.getDowngradeInfo().getTargetVersion(),
                    "" + status.getDowngradeInfo().getEnabled());
        }

        @Override
        void fields(String endpoint, StatusResponse status) {
            printFields(status.getHeader());
            println("\"Version\" : " + GoText.quote(status.getVersion()));
            println("\"StorageVersion\" : " + GoText.quote(status.getStorageVersion()));
            println("\"DBSize\" : " + status.getDbSize());
            println("\"DBSizeInUse\" : " + status.getDbSizeInUse());
            println("\"DBSizeQuota\" : " + status.getDbSizeQuota());
            println("\"Leader\" : " + idText(status.getLeader()));
            println("\"IsLearner\" : " + status.getIsLearner());
            println("\"RaftIndex\" : " + status.getRaftIndex());
            println("\"RaftAppliedIndex\" : " + status.getRaftAppliedIndex());
            println("\"Errors\" : ["
                    + status.getErrorsList().stream().map(GoText::quote).collect(Collectors.joining(" ")) + "]");
            println("\"Endpoint\" : " + GoText.quote(endpoint));
            println("\"DowngradeTargetVersion\" : "
                    + GoText.quote(status.getDowngradeInfo().getTargetVersion()));
            println("\"DowngradeEnabled\" : " + status.getDowngradeInfo().getEnabled());
            println("");
        }
    }

    @Command(
            name = "hashkv",
            description = "Prints the key-value hash of each endpoint. At the same revision, all members must agree.")
    static final class HashKv extends Report<HashKVResponse> {
        @Option(names = "--rev", description = "last revision to hash (default: current)")
        long revision;

        @Override
        int run() {
            var request = HashKVRequest.newBuilder().setRevision(revision).build();
            var table = new Table("Endpoint", "Hash", "Hash Revision");
            return report("hash", MaintenanceGrpc.getHashKVMethod(), request, flags().scanTimeout(), table);
        }

        @Override
        List<String> cells(String endpoint, HashKVResponse hash) {
            return List.of(endpoint, Integer.toUnsignedString(hash.getHash()), "" + hash.getHashRevision());
        }

        @Override
        void fields(String endpoint, HashKVResponse hash) {
            printFields(hash.getHeader());
            println("\"Endpoint\" : " + GoText.quote(endpoint));
            println("\"Hash\" : " + Integer.toUnsignedString(hash.getHash()));
            println("\"HashRevision\" : " + hash.getHashRevision());
            println("");
        }
    }
}
