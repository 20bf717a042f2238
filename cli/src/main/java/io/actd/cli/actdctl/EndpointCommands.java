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

        private record Checked(String endpoint, boolean healthy, String took, String error) {}

        @Override
        int run() {
            requireFormat("simple", "json", "fields", "table");
            var all = servers().stream().map(this::look).toList();
            switch (format()) {
                case "simple" -> all.forEach(this::simple);
                case "json" ->
                    line(json(all.stream()
                            .map(one -> "{\"endpoint\":" + GoJson.string(one.endpoint) + ",\"health\":" + one.healthy
                                    + ",\"took\":\"" + one.took + "\""
                                    + (one.error.isEmpty() ? "" : ",\"error\":" + GoJson.string(one.error)) + "}")
                            .toList()));
                case "fields" -> {
                    for (var one : all) {
                        line("\"Endpoint\" : " + GoText.quoted(one.endpoint));
                        line("\"Health\" : " + one.healthy);
                        line("\"Took\" : " + one.took);
                        line("\"Error\" : " + one.error);
                        line("");
                    }
                }
                default -> {
                    var table = new Table("Endpoint", "Health", "Took", "Error");
                    all.forEach(one -> table.row(one.endpoint, "" + one.healthy, one.took, one.error));
                    print(table.toString());
                }
            }
            if (!all.stream().allMatch(Checked::healthy)) throw CommandException.error("unhealthy cluster");
            return 0;
        }

        private void simple(Checked one) {
            if (one.healthy) {
                line(one.endpoint + " is healthy: successfully committed proposal: took = " + one.took);
            } else {
                complain(one.endpoint + " is unhealthy: failed to commit proposal: " + one.error);
            }
        }

        private Checked look(Server server) {
            long begun = System.nanoTime();
            var error = "";
            try (var remote = server.remote()) {
                var request = RangeRequest.newBuilder().setKey(bytes("health")).build();
                try {
                    remote.call(KVGrpc.getRangeMethod(), request);
                } catch (RpcException e) {
                    if (!e.text().equals(DENIED)) throw e;
                }
                var active = remote.call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
                if (active.getAlarmsCount() > 0) {
                    error = active.getAlarmsList().stream()
                            .map(alarm -> alarm.getAlarm() + " ")
                            .collect(Collectors.joining("", "Active Alarm(s): ", ""));
                }
            } catch (RpcException e) {
                error = e.text();
            }
            return new Checked(server.name(), error.isEmpty(), GoText.duration(System.nanoTime() - begun), error);
        }
    }

    @Command(name = "status", description = "Prints the version, size, role and Raft indexes of each endpoint.")
    static final class Status extends PerEndpointCommand {
        private record Described(String endpoint, StatusResponse status) {}

        @Override
        int run() {
            requireFormat("simple", "json", "fields", "table");
            var all = new ArrayList<Described>();
            boolean failed = false;
            for (var server : servers()) {
                try (var remote = server.remote()) {
                    all.add(new Described(
                            server.name(),
                            remote.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())));
                } catch (RpcException e) {
                    failed = true;
                    complain("Failed to get the status of endpoint " + server.name() + " (" + e.text() + ")");
                }
            }
            switch (format()) {
                case "simple" -> all.forEach(one -> cells(cells(one)));
                case "json" ->
                    line(json(all.stream()
                            .map(one -> "{\"Endpoint\":" + GoJson.string(one.endpoint) + ",\"Status\":"
                                    + GoJson.of(one.status) + "}")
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
                    all.forEach(one -> table.row(cells(one).toArray(String[]::new)));
                    print(table.toString());
                }
            }
            return failed ? CommandException.ERROR : 0;
        }

        private static List<String> cells(Described one) {
            var status = one.status;
            long id = status.getHeader().getMemberId();
            long unused = status.getDbSize() - status.getDbSizeInUse();
            return List.of(
                    one.endpoint,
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

        private void fields(Described one) {
            var status = one.status;
            fields(status.getHeader());
            line("\"Version\" : " + GoText.quoted(status.getVersion()));
            line("\"StorageVersion\" : " + GoText.quoted(status.getStorageVersion()));
            line("\"DBSize\" : " + status.getDbSize());
            line("\"DBSizeInUse\" : " + status.getDbSizeInUse());
            line("\"DBSizeQuota\" : " + status.getDbSizeQuota());
            line("\"Leader\" : " + idText(status.getLeader()));
            line("\"IsLearner\" : " + status.getIsLearner());
            line("\"RaftIndex\" : " + status.getRaftIndex());
            line("\"RaftTerm\" : " + status.getRaftTerm());
            line("\"RaftAppliedIndex\" : " + status.getRaftAppliedIndex());
            line("\"Errors\" : ["
                    + status.getErrorsList().stream().map(GoText::quoted).collect(Collectors.joining(" ")) + "]");
            line("\"Endpoint\" : " + GoText.quoted(one.endpoint));
            line("\"DowngradeTargetVersion\" : "
                    + GoText.quoted(status.getDowngradeInfo().getTargetVersion()));
            line("\"DowngradeEnabled\" : " + status.getDowngradeInfo().getEnabled());
            line("");
        }
    }

    @Command(
            name = "hashkv",
            description = "Prints the key-value hash of each endpoint. At the same revision, all members must agree.")
    static final class HashKv extends PerEndpointCommand {
        private record Hashed(String endpoint, HashKVResponse hash) {}

        @Option(names = "--rev", description = "last revision to hash (default: current)")
        long revision;

        @Override
        int run() {
            requireFormat("simple", "json", "fields", "table");
            var all = new ArrayList<Hashed>();
            boolean failed = false;
            for (var server : servers()) {
                try (var remote = server.remote()) {
                    var request =
                            HashKVRequest.newBuilder().setRevision(revision).build();
                    all.add(new Hashed(server.name(), remote.call(MaintenanceGrpc.getHashKVMethod(), request)));
                } catch (RpcException e) {
                    failed = true;
                    complain("Failed to get the hash of endpoint " + server.name() + " (" + e.text() + ")");
                }
            }
            switch (format()) {
                case "simple" -> all.forEach(one -> cells(cells(one)));
                case "json" ->
                    line(json(all.stream()
                            .map(one -> "{\"Endpoint\":" + GoJson.string(one.endpoint) + ",\"HashKV\":"
                                    + GoJson.of(one.hash) + "}")
                            .toList()));
                case "fields" -> all.forEach(this::fields);
                default -> {
                    var table = new Table("Endpoint", "Hash", "Hash Revision");
                    all.forEach(one -> table.row(cells(one).toArray(String[]::new)));
                    print(table.toString());
                }
            }
            return failed ? CommandException.ERROR : 0;
        }

        private static List<String> cells(Hashed one) {
            return List.of(one.endpoint, Integer.toUnsignedString(one.hash.getHash()), "" + one.hash.getHashRevision());
        }

        private void fields(Hashed one) {
            fields(one.hash.getHeader());
            line("\"Endpoint\" : " + GoText.quoted(one.endpoint));
            line("\"Hash\" : " + Integer.toUnsignedString(one.hash.getHash()));
            line("\"HashRevision\" : " + one.hash.getHashRevision());
            line("");
        }
    }
}
