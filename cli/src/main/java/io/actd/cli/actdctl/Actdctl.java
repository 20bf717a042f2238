package io.actd.cli.actdctl;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.cli.common.CommandParser;
import io.actd.cli.common.CommandRunner;
import io.actd.cli.common.CompletionCommand;
import io.actd.cli.common.HelpCommand;
import io.actd.cli.common.ManCommand;
import io.actd.cli.common.VersionCommand;
import io.actd.extensions.Url;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.node.config.SrvRecords;
import io.actd.node.flag.ConfigException;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The {@code actdctl} entry point and its global flags (spec ctl.md §1.1). */
@Command(
        name = "actdctl",
        description = {
            "Command-line client for actd and etcd.",
            "",
            "\"actdctl options\" lists the global flags, such as --endpoints. They can also be set as ETCDCTL_FLAG."
        },
        versionProvider = VersionCommand.class)
public final class Actdctl extends CommandGroup {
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

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = INHERIT,
            description = "shows this help")
    boolean help;

    @Option(names = "--version", versionHelp = true, description = "prints the version")
    boolean version;

    @Option(names = "--endpoints", split = ",", description = "server endpoints (default 127.0.0.1:2379)")
    List<String> endpoints = List.of("127.0.0.1:2379");

    @Option(
            names = {"-w", "--write-out"},
            description = "output format: fields, json, protobuf, simple or table (default simple)")
    String writeOut = "simple";

    @Option(names = "--hex", description = "prints bytes and IDs in hexadecimal")
    boolean hex;

    @Option(names = "--dial-timeout", description = "timeout for connecting (default 2s)")
    String dialTimeout = "2s";

    @Option(names = "--command-timeout", description = "timeout for short-running commands (default 5s)")
    @Nullable
    String commandTimeout;

    @Option(names = "--cacert", description = "CA bundle for verifying servers")
    @Nullable
    String cacert;

    @Option(names = "--cert", description = "client certificate file")
    @Nullable
    String cert;

    @Option(names = "--key", description = "private key of the client certificate")
    @Nullable
    String key;

    @Option(names = "--insecure-skip-tls-verify", description = "skips verification of server certificates")
    boolean skipVerify;

    @Option(
            names = "--insecure-transport",
            fallbackValue = "true",
            description = "uses plaintext for endpoints without a scheme (default true)")
    boolean insecureTransport = true;

    @Option(names = "--user", description = "NAME[:PASSWORD]; prompts for a missing password")
    String user = "";

    @Option(names = "--password", description = "password, unless given in --user")
    String password = "";

    @Option(names = "--auth-jwt-token", description = "JWT to use instead of a user and password")
    String jwtToken = "";

    @Option(
            names = {"-d", "--discovery-srv"},
            description = "domain whose SRV records list the endpoints")
    String discoverySrv = "";

    @Option(names = "--discovery-srv-name", description = "suffix of the SRV service name")
    String discoverySrvName = "";

    private @Nullable FlagVariables variables;

    final PasswordPrompt passwords = new PasswordPrompt();

    OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);

    @Option(names = "--debug", description = "accepted for compatibility with etcdctl; has no effect")
    boolean debug;

    /** Accepted for compatibility with etcdctl; has no effect. */
    @Option(names = "--insecure-discovery")
    boolean insecureDiscovery;

    // These are accepted for compatibility with etcdctl, and have no effect.
    @Option(names = "--keepalive-time")
    String keepAliveTime = "";

    @Option(names = "--keepalive-timeout")
    String keepAliveTimeout = "";

    @Option(names = "--max-request-bytes")
    long maxRequestBytes;

    @Option(names = "--max-recv-bytes")
    long maxReceiveBytes;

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
        variables = new FlagVariables(line.getCommandSpec(), environment);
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

    FlagVariables variables() {
        return Objects.requireNonNull(variables);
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

    Duration timeout() {
        return timeoutOr(Duration.ofSeconds(5));
    }

    /** Returns the timeout of a request that visits all keys or records, of which a store may have many millions. */
    Duration scanTimeout() {
        return timeoutOr(Duration.ofMinutes(5));
    }

    /** Returns the value of {@code --command-timeout}, or the default of a command if it is not set. */
    Duration timeoutOr(Duration unset) {
        return commandTimeout == null ? unset : GoText.duration("command-timeout", commandTimeout);
    }

    /** Fails if a file is missing, even if the endpoints need no certificates. */
    private TlsOptions tls() {
        if ((cert == null) != (key == null)) {
            throw CommandException.badArguments("KeyFile and CertFile must both be present[key: "
                    + (key == null ? "" : key) + ", cert: " + (cert == null ? "" : cert) + "]");
        }
        return new TlsOptions(file("cacert", cacert), file("cert", cert), file("key", key), skipVerify);
    }

    private static @Nullable Path file(String flag, @Nullable String name) {
        if (name == null) return null;
        if (name.isEmpty()) throw CommandException.badArguments("empty string is passed to --" + flag + " option");
        if (Files.exists(Path.of(name))) return Path.of(name);
        throw CommandException.badArguments("open " + name + ": no such file or directory");
    }

    RpcClient.Settings settings() {
        var name = user;
        var secret = password;
        int colon = user.indexOf(':');
        if (password.isEmpty() && colon >= 0) {
            name = user.substring(0, colon);
            secret = user.substring(colon + 1);
        } else if (password.isEmpty() && !user.isEmpty() && jwtToken.isEmpty()) {
            password = passwords.read("Password: "); // a command may connect several times
            secret = password;
        }
        return new RpcClient.Settings(
                urls(), tls(), GoText.duration("dial-timeout", dialTimeout), timeout(), name, secret, jwtToken);
    }

    /** Settings that never authenticate, and wait for at most the dial timeout without reconnecting. */
    RpcClient.Settings probeSettings() {
        return new RpcClient.Settings(
                urls(), tls(), Duration.ZERO, GoText.duration("dial-timeout", dialTimeout), "", "", "");
    }

    /** The endpoints as the user wrote them, or as the SRV records list them. */
    List<String> endpoints() {
        if (discoverySrv.isEmpty()) return endpoints;
        try {
            return Url.texts(SrvRecords.serviceUrls("etcd-client", discoverySrvName, discoverySrv));
        } catch (ConfigException e) {
            throw CommandException.badArguments("no endpoints found in the SRV records of " + discoverySrv);
        }
    }

    List<URI> urls() {
        return endpoints().stream().map(String::strip).map(this::url).toList();
    }

    URI url(String endpoint) {
        try {
            boolean plain = insecureTransport && cacert == null && cert == null && !skipVerify;
            return RpcClient.endpoint(endpoint, plain);
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
    }
}
