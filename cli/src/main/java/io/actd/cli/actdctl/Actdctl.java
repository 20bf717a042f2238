package io.actd.cli.actdctl;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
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
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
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
    private static final String VARIABLE_PREFIX = "ETCDCTL_";

    /**
     * Only the commands that the arguments name are registered, because reflecting over all of them would slow down
     * startup.
     */
    private static final Map<String, Class<?>> COMMANDS = new LinkedHashMap<>();

    /** Commands that need every other command to be registered. */
    private static final Set<String> NEED_ALL_COMMANDS = Set.of("help", "completion", "man");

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
    Path cacert;

    @Option(names = "--cert", description = "client certificate file")
    @Nullable
    Path cert;

    @Option(names = "--key", description = "private key of the client certificate")
    @Nullable
    Path key;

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
    @Nullable
    String password;

    @Option(names = "--auth-jwt-token", description = "JWT to use instead of a user and password")
    String jwtToken = "";

    @Option(
            names = {"-d", "--discovery-srv"},
            description = "domain whose SRV records list the endpoints")
    String discoverySrv = "";

    @Option(names = "--discovery-srv-name", description = "suffix of the SRV service name")
    String discoverySrvName = "";

    /** The arguments after {@code --}: the command that {@code watch} runs for each event. */
    List<String> command = List.of();

    OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);

    @Option(names = "--debug", description = "accepted for compatibility with etcdctl; has no effect")
    boolean debug;

    /** Accepted for compatibility with etcdctl; has no effect. */
    @Option(names = "--insecure-discovery")
    boolean insecureDiscovery;

    /** Accepted for compatibility with etcdctl; have no effect. */
    @Option(names = {"--keepalive-time", "--keepalive-timeout", "--max-request-bytes", "--max-recv-bytes"})
    List<String> ignored = List.of();

    /** Runs one command and exits with etcdctl's exit status (spec ctl.md §1.2). */
    public static void main(String[] args) {
        int code = new Actdctl().execute(System.getenv(), RawArguments.recover(args));
        System.out.flush();
        // There is nothing to clean up.
        Runtime.getRuntime().halt(code);
    }

    /** Runs a command line and returns the exit status. */
    int execute(Map<String, String> environment, String... args) {
        var line = new CommandLine(this);
        makeFlagsGlobal(line.getCommandSpec());
        var wanted = Arrays.stream(args).filter(COMMANDS::containsKey).toList();
        boolean all = wanted.isEmpty() || wanted.stream().anyMatch(NEED_ALL_COMMANDS::contains);
        for (var name : all ? COMMANDS.keySet() : Set.copyOf(wanted)) {
            line.addSubcommand(name, Objects.requireNonNull(COMMANDS.get(name)));
        }
        line.setDefaultValueProvider(any -> any instanceof OptionSpec option
                        && option.scopeType() == INHERIT
                        && option.longestName().startsWith("--")
                ? environment.get(variable(option.longestName()))
                : null);
        var parsedArgs = args;
        int end = Arrays.asList(args).indexOf("--");
        if (end >= 0 && wanted.contains("watch")) {
            command = List.of(args).subList(end + 1, args.length);
            parsedArgs = Arrays.copyOf(args, end);
        }
        return flushOutput(
                hasConflictingVariable(environment, parsedArgs)
                        ? CommandException.ERROR
                        : CommandRunner.run(line, COMMANDS.keySet(), parsedArgs));
    }

    /** Lets every command accept the flags of this class. Only {@code actdctl options} lists them. */
    private static void makeFlagsGlobal(CommandSpec root) {
        for (var flag : List.copyOf(root.options())) {
            if (flag.usageHelp() || flag.versionHelp()) continue;
            root.remove(flag)
                    .addOption(flag.toBuilder().scopeType(INHERIT).hidden(true).build());
        }
    }

    private static String variable(String flag) {
        return VARIABLE_PREFIX + flag.substring(2).replace('-', '_').toUpperCase(Locale.ROOT);
    }

    /** Whether a flag is set both on the command line and in the environment, which is an error (spec ctl.md §1.1). */
    private static boolean hasConflictingVariable(Map<String, String> environment, String[] parsedArgs) {
        for (var arg : parsedArgs) {
            if (arg.equals("--")) break;
            var name = arg.replaceFirst("=.*", "");
            var flag =
                    switch (name) {
                        case "-w" -> "--write-out";
                        case "-d" -> "--discovery-srv";
                        default -> name;
                    };
            if (flag.equals("--version")) continue; // ETCDCTL_VERSION is common in build scripts, and is not a flag
            if (!flag.startsWith("--") || flag.length() < 3 || !environment.containsKey(variable(flag))) continue;
            System.err.println("Error: conflicting environment variable is shadowed by corresponding command-line flag"
                    + " (either unset environment variable or disable flag): " + variable(flag));
            return true;
        }
        return false;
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
        for (var file : Arrays.asList(cacert, cert, key)) {
            if (file != null && !Files.exists(file)) {
                throw CommandException.badArguments("open " + file + ": no such file or directory");
            }
        }
        return new TlsOptions(cacert, cert, key, skipVerify);
    }

    RpcClient.Settings settings() {
        var name = user;
        var secret = password;
        int colon = user.indexOf(':');
        if (secret == null && colon >= 0) {
            name = user.substring(0, colon);
            secret = user.substring(colon + 1);
        }
        if (secret == null && !user.isEmpty()) {
            password = PasswordPrompt.read("Password: "); // a command may connect several times
            secret = password;
        }
        return new RpcClient.Settings(
                urls(),
                tls(),
                GoText.duration("dial-timeout", dialTimeout),
                timeout(),
                name,
                secret == null ? "" : secret,
                jwtToken);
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
            return RpcClient.endpoint(endpoint, insecureTransport && cacert == null && cert == null && !skipVerify);
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
    }
}
