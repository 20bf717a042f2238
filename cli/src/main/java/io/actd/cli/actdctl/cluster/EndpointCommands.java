package io.actd.cli.actdctl.cluster;

import com.google.common.collect.Lists;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.Table;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.EtcdError;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "endpoint",
        description = "Inspects individual endpoints.",
        subcommands = {EndpointCommands.Health.class, EndpointCommands.Status.class, EndpointCommands.HashKv.class})
public final class EndpointCommands extends CommandGroup {
    @Command(name = "health", description = "Checks the health of each endpoint.")
    static final class Health extends PerEndpointCommand {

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
        protected void run() {
            requireFormat("simple", "json", "fields", "table");
            var all = servers().stream().map(this::checkHealth).toList();
            switch (format()) {
                case "simple" -> all.forEach(this::simple);
                case "json" ->
                    println(GoJson.of(all.stream().map(EndpointHealth::json).toList()));
                case "fields" -> {
                    for (var result : all) {
                        printField("Endpoint", GoText.quote(result.endpoint));
                        printField("Health", result.healthy);
                        printField("Took", result.took);
                        printField("Error", result.error);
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
                    if (!e.is(EtcdError.PERMISSION_DENIED)) throw e;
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
        private final Map<String, Function<R, Object>> columns = new LinkedHashMap<>();

        /** Adds a column after that of the endpoint. */
        final void column(String title, Function<R, Object> value) {
            columns.put(title, value);
        }

        abstract void fields(String endpoint, R response);

        final <Q> void report(String subject, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
            requireFormat("simple", "json", "fields", "table");
            var table = new Table(Lists.asList("Endpoint", columns.keySet().toArray(String[]::new))
                    .toArray(String[]::new));
            var json = new ArrayList<GoJson>();
            var jsonName = Objects.requireNonNull(method.getBareMethodName());

            for (var server : servers()) {
                try (var client = server.client()) {
                    var response = client.call(method, request, timeout);
                    var cells = new ArrayList<>(List.of(server.name()));
                    columns.values()
                            .forEach(value -> cells.add(value.apply(response).toString()));
                    switch (format()) {
                        case "simple" -> println(String.join(", ", cells));
                        case "json" ->
                            json.add(new GoJson().put("Endpoint", server.name()).put(jsonName, response));
                        case "fields" -> fields(server.name(), response);
                        default -> table.row(cells.toArray(String[]::new));
                    }
                } catch (RpcException e) {
                    exitStatus = CommandException.ERROR;
                    printError(
                            "Failed to get the " + subject + " of endpoint " + server.name() + " (" + e.text() + ")");
                }
            }
            if (format().equals("json")) println(GoJson.of(json));
            if (format().equals("table")) print(table.toString());
        }
    }

    @Command(name = "status", description = "Prints the version, size, role and Raft indexes of each endpoint.")
    static final class Status extends Report<StatusResponse> {
        @Override
        protected void run() {
            column("ID", status -> Long.toHexString(status.getHeader().getMemberId()));
            column("Version", StatusResponse::getVersion);
            column("Storage Version", StatusResponse::getStorageVersion);
            column("DB Size", status -> ByteSizes.text(status.getDbSize()));
            column("In Use", status -> ByteSizes.text(status.getDbSizeInUse()));
            column(
                    "Percentage Not In Use",
                    status -> 100 * (status.getDbSize() - status.getDbSizeInUse()) / Math.max(1, status.getDbSize())
                            + "%");
            column("Quota", status -> ByteSizes.text(status.getDbSizeQuota()));
            column(
                    "Is Leader",
                    status -> status.getLeader() == status.getHeader().getMemberId());
            column("Is Learner", StatusResponse::getIsLearner);
            column("Raft Term", StatusResponse::getRaftTerm);
            column("Raft Index", StatusResponse::getRaftIndex);
            column("Raft Applied Index", StatusResponse::getRaftAppliedIndex);
            column("Errors", status -> String.join(", ", status.getErrorsList()));
            column("Downgrade Target Version", status -> status.getDowngradeInfo()
                    .getTargetVersion());
            column("Downgrade Enabled", status -> status.getDowngradeInfo().getEnabled());
            report("status", MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), flags().timeout());
        }

        @Override
        void fields(String endpoint, StatusResponse status) {
            printFields(status.getHeader());
            printField("Version", GoText.quote(status.getVersion()));
            printField("StorageVersion", GoText.quote(status.getStorageVersion()));
            printField("DBSize", status.getDbSize());
            printField("DBSizeInUse", status.getDbSizeInUse());
            printField("DBSizeQuota", status.getDbSizeQuota());
            printField("Leader", idText(status.getLeader()));
            printField("IsLearner", status.getIsLearner());
            printField("RaftIndex", status.getRaftIndex());
            printField("RaftAppliedIndex", status.getRaftAppliedIndex());
            println("\"Errors\" : ["
                    + status.getErrorsList().stream().map(GoText::quote).collect(Collectors.joining(" ")) + "]");
            printField("Endpoint", GoText.quote(endpoint));
            printField(
                    "DowngradeTargetVersion",
                    GoText.quote(status.getDowngradeInfo().getTargetVersion()));
            printField("DowngradeEnabled", status.getDowngradeInfo().getEnabled());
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
        protected void run() {
            var request = HashKVRequest.newBuilder().setRevision(revision).build();
            column("Hash", hash -> Integer.toUnsignedString(hash.getHash()));
            column("Hash Revision", HashKVResponse::getHashRevision);
            report("hash", MaintenanceGrpc.getHashKVMethod(), request, flags().scanTimeout());
        }

        @Override
        void fields(String endpoint, HashKVResponse hash) {
            printFields(hash.getHeader());
            printField("Endpoint", GoText.quote(endpoint));
            printField("Hash", Integer.toUnsignedString(hash.getHash()));
            printField("HashRevision", hash.getHashRevision());
            println("");
        }
    }
}
