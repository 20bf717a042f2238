package io.actd.cli.actdctl;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.actd.cli.actdctl.auth.AuthCommands;
import io.actd.cli.actdctl.auth.RoleCommands;
import io.actd.cli.actdctl.auth.UserCommands;
import io.actd.cli.actdctl.cluster.AlarmCommands;
import io.actd.cli.actdctl.cluster.DefragCommand;
import io.actd.cli.actdctl.cluster.EndpointCommands;
import io.actd.cli.actdctl.cluster.MemberCommands;
import io.actd.cli.actdctl.cluster.MoveLeaderCommand;
import io.actd.cli.actdctl.cluster.SnapshotCommands;
import io.actd.cli.actdctl.kv.CompactionCommand;
import io.actd.cli.actdctl.kv.DelCommand;
import io.actd.cli.actdctl.kv.GetCommand;
import io.actd.cli.actdctl.kv.PutCommand;
import io.actd.cli.actdctl.kv.TxnCommand;
import io.actd.cli.actdctl.kv.WatchCommand;
import io.actd.cli.actdctl.lease.ElectCommand;
import io.actd.cli.actdctl.lease.LeaseCommands;
import io.actd.cli.actdctl.lease.LockCommand;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Url;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandParser;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.api.tool.CompletionCommand;
import io.actd.extensions.api.tool.GlobalFlags;
import io.actd.extensions.api.tool.HelpCommand;
import io.actd.extensions.api.tool.ManCommand;
import io.actd.extensions.api.tool.RawArguments;
import io.actd.extensions.api.tool.VersionCommand;
import io.actd.extensions.backup.tool.BackupCommands;
import io.actd.extensions.doctor.tool.DoctorCommand;
import io.actd.extensions.managed.tool.ClusterCommands;
import io.actd.extensions.quota.tool.QuotaCommands;
import io.actd.extensions.quota.tool.UsageCommand;
import io.actd.extensions.registry.tool.ServiceCommands;
import io.actd.extensions.standby.tool.StandbyCommands;
import io.actd.extensions.timeline.tool.TopCommand;
import io.actd.extensions.timetravel.tool.ChangesCommand;
import io.actd.extensions.timetravel.tool.DiffCommand;
import io.actd.extensions.timetravel.tool.HistoryCommand;
import io.actd.extensions.timetravel.tool.UndoCommand;
import io.actd.node.config.SrvRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code actdctl} entry point and the list of its commands (spec ctl.md §1.1). */
@Command(
        name = "actdctl",
        description = {
            "Command-line client for actd and etcd.",
            "",
            "\"actdctl options\" lists the global flags, such as --endpoints. They can also be set as ETCDCTL_FLAG."
        },
        versionProvider = VersionCommand.class)
public final class Actdctl extends GlobalFlags {
    /**
     * Only the command that the arguments name is registered, because reflecting over all of them would slow down
     * startup.
     */
    private static final Map<String, Class<?>> COMMANDS = new LinkedHashMap<>();

    /** Commands that need every other command to be registered. */
    private static final Set<String> NEED_ALL_COMMANDS = Set.of("help", "completion", "man");

    /** Commands that etcdctl lacks, and that would make its abbreviations ambiguous. They need their whole names. */
    private static final Set<String> NOT_ABBREVIATED = Set.of("history", "top", "undo", "usage", "service", "standby");

    static {
        COMMANDS.put("get", GetCommand.class);
        COMMANDS.put("put", PutCommand.class);
        COMMANDS.put("del", DelCommand.class);
        COMMANDS.put("txn", TxnCommand.class);
        COMMANDS.put("watch", WatchCommand.class);
        COMMANDS.put("compaction", CompactionCommand.class);
        COMMANDS.put("history", HistoryCommand.class);
        COMMANDS.put("diff", DiffCommand.class);
        COMMANDS.put("changes", ChangesCommand.class);
        COMMANDS.put("undo", UndoCommand.class);
        COMMANDS.put("top", TopCommand.class);
        COMMANDS.put("usage", UsageCommand.class);
        COMMANDS.put("quota", QuotaCommands.class);
        COMMANDS.put("lease", LeaseCommands.class);
        COMMANDS.put("lock", LockCommand.class);
        COMMANDS.put("elect", ElectCommand.class);
        COMMANDS.put("service", ServiceCommands.class);
        COMMANDS.put("doctor", DoctorCommand.class);
        COMMANDS.put("cluster", ClusterCommands.class);
        COMMANDS.put("member", MemberCommands.class);
        COMMANDS.put("endpoint", EndpointCommands.class);
        COMMANDS.put("move-leader", MoveLeaderCommand.class);
        COMMANDS.put("alarm", AlarmCommands.class);
        COMMANDS.put("defrag", DefragCommand.class);
        COMMANDS.put("snapshot", SnapshotCommands.class);
        COMMANDS.put("backup", BackupCommands.class);
        COMMANDS.put("standby", StandbyCommands.class);
        COMMANDS.put("auth", AuthCommands.class);
        COMMANDS.put("user", UserCommands.class);
        COMMANDS.put("role", RoleCommands.class);
        COMMANDS.put("version", VersionCommand.class);
        COMMANDS.put("options", OptionsCommand.class);
        COMMANDS.put("completion", CompletionCommand.class);
        COMMANDS.put("help", HelpCommand.class);
        COMMANDS.put("man", ManCommand.class);
    }

    /** Runs one command and exits with etcdctl's exit status (spec ctl.md §1.2). */
    public static void main(String[] args) {
        int code = new Actdctl().execute(RawArguments.recover(System.getenv()), RawArguments.recover(args));
        System.out.flush();
        // There is nothing to clean up.
        Runtime.getRuntime().halt(code);
    }

    /** Runs a command line and returns the exit status. */
    int execute(Map<String, String> environment, String... args) {
        var line = new CommandLine(this);
        makeFlagsGlobal(line.getCommandSpec());
        var typed = CommandParser.firstWord(line, List.of(args)).map(index -> args[index]);
        for (var name : commandsFor(typed.orElse("help"))) {
            line.addSubcommand(name, Objects.requireNonNull(COMMANDS.get(name)));
        }
        var variables = readVariables(line.getCommandSpec(), environment);
        var all = new ArrayList<>(variables.arguments());
        all.addAll(List.of(args));
        return flushOutput(CommandRunner.run(line, COMMANDS.keySet(), variables::explain, all.toArray(String[]::new)));
    }

    /** Returns the commands that must be registered if the first word of the command line is this one. */
    private static Collection<String> commandsFor(String word) {
        var named = CommandParser.matching(word, List.copyOf(COMMANDS.keySet())).stream()
                .filter(name -> name.equals(word) || !NOT_ABBREVIATED.contains(name))
                .toList();
        return named.size() == 1 && NEED_ALL_COMMANDS.contains(named.getFirst()) ? COMMANDS.keySet() : named;
    }

    /** Lets every command accept the flags of this class. Only {@code actdctl options} lists them. */
    private static void makeFlagsGlobal(CommandSpec root) {
        for (var flag : List.copyOf(root.options())) {
            if (flag.usageHelp() || flag.versionHelp()) continue;
            root.remove(flag)
                    .addOption(flag.toBuilder().scopeType(INHERIT).hidden(true).build());
        }
    }

    /** Flushes the output and returns the exit status. A broken pipe is not an error; any other failure is. */
    private int flushOutput(int code) {
        try {
            out.flush();
        } catch (IOException e) {
            if (!"Broken pipe".equals(e.getMessage())) {
                System.err.println("Error: " + e.getMessage());
                return CommandException.ERROR;
            }
        }
        return code;
    }

    @Override
    protected List<String> discoverEndpoints(String name, String domain) {
        try {
            return Url.texts(SrvRecords.serviceUrls("etcd-client", name, domain));
        } catch (ConfigException e) {
            throw CommandException.badArguments("no endpoints found in the SRV records of " + domain);
        }
    }
}
