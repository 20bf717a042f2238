package io.actd.cli.actdctl;

import io.actd.cli.common.ByteSizes;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.Table;
import io.actd.cli.rpc.RpcException;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "endpoint",
        description = "Inspects individual endpoints.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {EndpointCommands.Health.class, EndpointCommands.Status.class, EndpointCommands.HashKv.class})
final class EndpointCommands extends CommandGroup {
    @Command(name = "health", description = "Checks the health of each endpoint.")
    static final class Health extends PerEndpointCommand {
        private static final String DENIED = "etcdserver: permission denied";

        private record EndpointHealth(String endpoint, boolean healthy, String took, String error) {}

        @Override
        int run() {
            requireFormat("simple", "json", "fields", "table");
            var all = servers().stream().map(this::checkHealth).toList();
            switch (format()) {
                case "simple" -> all.forEach(this::simple);
                case "json" ->
                    println(json(all.stream()
                            .map(result -> "{\"endpoint\":" + GoJson.string(result.endpoint) + ",\"health\":"
                                    + result.healthy
                                    + ",\"took\":\"" + result.took + "\""
                                    + (result.error.isEmpty() ? "" : ",\"error\":" + GoJson.string(result.error)) + "}")
                            .toList()));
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

    @Command(name = "status", description = "Prints the version, size, role and Raft indexes of each endpoint.")
    static final class Status extends PerEndpointCommand {
        private record EndpointStatus(String endpoint, StatusResponse status) {}

        @Override
        int run() {
            requireFormat("simple", "json", "fields", "table");
            var all = new ArrayList<EndpointStatus>();
            boolean failed = false;
            for (var server : servers()) {
                try (var client = server.client()) {
                    all.add(new EndpointStatus(
                            server.name(),
                            client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())));
                } catch (RpcException e) {
                    failed = true;
                    printError("Failed to get the status of endpoint " + server.name() + " (" + e.text() + ")");
                }
            }
            switch (format()) {
                case "simple" -> all.forEach(result -> cells(cells(result)));
                case "json" ->
                    println(json(all.stream()
                            .map(result -> "{\"Endpoint\":" + GoJson.string(result.endpoint) + ",\"Status\":"
                                    + GoJson.of(result.status) + "}")
                            .toList()));
                case "fields" -> all.forEach(this::fields);
                default -> {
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
                    all.forEach(result -> table.row(cells(result).toArray(String[]::new)));
                    print(table.toString());
                }
            }
            return failed ? CommandException.ERROR : 0;
        }

        private static List<String> cells(EndpointStatus result) {
            var status = result.status;
            long id = status.getHeader().getMemberId();
            long unused = status.getDbSize() - status.getDbSizeInUse();
            return List.of(
                    result.endpoint,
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

        private void fields(EndpointStatus result) {
            var status = result.status;
            printFields(status.getHeader());
            println("\"Version\" : " + GoText.quote(status.getVersion()));
            println("\"StorageVersion\" : " + GoText.quote(status.getStorageVersion()));
            println("\"DBSize\" : " + status.getDbSize());
            println("\"DBSizeInUse\" : " + status.getDbSizeInUse());
            println("\"DBSizeQuota\" : " + status.getDbSizeQuota());
            println("\"Leader\" : " + idText(status.getLeader()));
            println("\"IsLearner\" : " + status.getIsLearner());
            println("\"RaftIndex\" : " + status.getRaftIndex());
            println("\"RaftTerm\" : " + status.getRaftTerm());
            println("\"RaftAppliedIndex\" : " + status.getRaftAppliedIndex());
            println("\"Errors\" : ["
                    + status.getErrorsList().stream().map(GoText::quote).collect(Collectors.joining(" ")) + "]");
            println("\"Endpoint\" : " + GoText.quote(result.endpoint));
            println("\"DowngradeTargetVersion\" : "
                    + GoText.quote(status.getDowngradeInfo().getTargetVersion()));
            println("\"DowngradeEnabled\" : " + status.getDowngradeInfo().getEnabled());
            println("");
        }
    }

    @Command(
            name = "hashkv",
            description = "Prints the key-value hash of each endpoint. At the same revision, all members must agree.")
    static final class HashKv extends PerEndpointCommand {
        private record EndpointHash(String endpoint, HashKVResponse hash) {}

        @Option(names = "--rev", description = "last revision to hash (default: current)")
        long revision;

        @Override
        int run() {
            requireFormat("simple", "json", "fields", "table");
            var all = new ArrayList<EndpointHash>();
            boolean failed = false;
            for (var server : servers()) {
                try (var client = server.client()) {
                    var request =
                            HashKVRequest.newBuilder().setRevision(revision).build();
                    all.add(new EndpointHash(server.name(), client.call(MaintenanceGrpc.getHashKVMethod(), request)));
                } catch (RpcException e) {
                    failed = true;
                    printError("Failed to get the hash of endpoint " + server.name() + " (" + e.text() + ")");
                }
            }
            switch (format()) {
                case "simple" -> all.forEach(result -> cells(cells(result)));
                case "json" ->
                    println(json(all.stream()
                            .map(result -> "{\"Endpoint\":" + GoJson.string(result.endpoint) + ",\"HashKV\":"
                                    + GoJson.of(result.hash) + "}")
                            .toList()));
                case "fields" -> all.forEach(this::fields);
                default -> {
                    var table = new Table("Endpoint", "Hash", "Hash Revision");
                    all.forEach(result -> table.row(cells(result).toArray(String[]::new)));
                    print(table.toString());
                }
            }
            return failed ? CommandException.ERROR : 0;
        }

        private static List<String> cells(EndpointHash result) {
            return List.of(
                    result.endpoint,
                    Integer.toUnsignedString(result.hash.getHash()),
                    "" + result.hash.getHashRevision());
        }

        private void fields(EndpointHash result) {
            printFields(result.hash.getHeader());
            println("\"Endpoint\" : " + GoText.quote(result.endpoint));
            println("\"Hash\" : " + Integer.toUnsignedString(result.hash.getHash()));
            println("\"HashRevision\" : " + result.hash.getHashRevision());
            println("");
        }
    }
}
