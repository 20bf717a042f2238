package io.actd.node;

import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.TerminalText;
import io.actd.node.config.ConfigValidator;
import io.actd.node.config.NodeConfig;
import io.actd.node.config.Version;
import io.actd.node.discovery.DiscoveryException;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.ConfigFile;
import io.actd.node.flag.EnvironmentVariables;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.node.flag.HelpText;
import io.actd.node.flag.ShadowedVariableException;
import io.actd.node.flag.UsageException;
import io.actd.node.log.LogLevels;
import io.actd.node.log.LogSettings;
import io.actd.node.log.Logging;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.ServerVersion;
import io.actd.raft.invariant.Invariant;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/** The entry point of {@code bin/actd}. Exit statuses and startup output follow spec operations.md §1. */
public final class Main {
    private static final int CANNOT_START = 1;
    private static final int USAGE_ERROR = 2;
    /** Not an exit status: the member is running, and the process must stay alive. */
    private static final int RUNNING = -1;

    private Main() {}

    /**
     * Returns the logger. It is not a constant, because Logback may print to {@code System.out} as it starts, which
     * must be redirected by then.
     */
    private static Logger log() {
        return LoggerFactory.getLogger(Main.class);
    }

    private static LoggingEventBuilder fatal() {
        return log().atError().addMarker(LogLevels.FATAL);
    }

    /** Starts a member. Exits with status 2 on a usage error, and with 1 if the member cannot start. */
    public static void main(String[] args) {
        // A peer may return under its name with a new address. By default the JVM caches an address for 30 s, and a
        // failure for 10 s.
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        // Netty's leak detection is on by default and slows every socket write. Its setter would log before logging is
        // configured.
        System.getProperties().putIfAbsent("io.netty.leakDetection.level", "disabled");
        // An invariant violation exits the process from any thread, so no stream or future can swallow it.
        Invariant.setViolationHandler(
                violation -> new MemberProcess().onExit(NodeExit.FAILED, String.valueOf(violation.getMessage())));
        var out = System.out; // --help waits for its reader
        Logging.redirectStandardStreams();
        Signals.handle(() -> {}); // until the member is ready, a signal exits the process at once
        var status = run(List.of(args), System.getenv(), out, System.err);
        if (status != RUNNING) System.exit(status);
        HeapShrinker.start();
    }

    /** Does everything {@link #main} does except exit. Returns the exit status, or {@link #RUNNING}. */
    static int run(List<String> args, Map<String, String> environment, PrintStream out, PrintStream err) {
        boolean terminal = isLogForTerminal(args, environment);
        Logging.initialize(terminal ? LogSettings.TERMINAL : LogSettings.DEFAULT);
        try {
            return start(args, environment, terminal, out);
        } catch (UsageException e) {
            err.println(e.getMessage());
            err.print(HelpText.USAGE);
            return USAGE_ERROR;
        } catch (ConfigException e) {
            log().atWarn().addKeyValue("error", e.getMessage()).log("failed to verify flags");
            Logging.printExitReason(err, Level.WARN, String.valueOf(e.getMessage()));
        } catch (ShadowedVariableException e) {
            fatal().addKeyValue("environment-variable", e.variable()).log(e.getMessage());
            Logging.printExitReason(err, Level.ERROR, e.getMessage() + ": " + e.variable());
        } catch (StartupException e) {
            if (e.isStop()) return RUNNING; // the signal's handler exits the process
            fatal().addKeyValue("error", e.getMessage())
                    .log(e.getCause() instanceof DiscoveryException ? "discovery failed" : "failed to start member");
            Logging.printExitReason(err, Level.ERROR, String.valueOf(e.getMessage()));
        } catch (RuntimeException | Error e) {
            // Threads that have already started would keep the process alive without a member.
            fatal().setCause(e).log("failed to start member");
            Logging.printExitReason(err, Level.ERROR, "failed to start member: " + e);
        }
        return CANNOT_START;
    }

    /**
     * Returns whether stderr is a terminal and no logging flag is set. Java cannot tell whether stderr is a terminal,
     * so {@code bin/actd} sets a variable. This looks at the unparsed flags, because parsing them already logs.
     */
    private static boolean isLogForTerminal(List<String> args, Map<String, String> environment) {
        Predicate<String> isSet =
                variable -> !environment.getOrDefault(variable, "").isEmpty();
        return isSet.test("ACTD_TERMINAL")
                && !LogSettings.isConfigured(flag -> isSet.test(EnvironmentVariables.variable(flag))
                        || args.stream().anyMatch(arg -> arg.matches("--?" + flag + "(=.*)?")));
    }

    private static int start(List<String> args, Map<String, String> environment, boolean terminal, PrintStream out)
            throws UsageException, ConfigException, ShadowedVariableException, StartupException {
        if (!args.isEmpty()
                && (args.getFirst().equals("gateway") || args.getFirst().equals("grpc-proxy"))) {
            throw new ConfigException("\"" + args.getFirst() + "\" is not supported yet");
        }
        var table = FlagTable.load();
        var commandLine = CommandLine.parse(table, args);
        if (commandLine.bool("version")) {
            out.print(Version.text());
            return 0;
        }
        if (commandLine.bool("help") || commandLine.bool("h") || commandLine.bool("help-all")) {
            out.print(commandLine.bool("help-all") ? HelpText.all(table) : HelpText.SUMMARY);
            return 0;
        }
        var settings = applyFileOrEnvironment(table, commandLine, environment);
        if (!terminal || LogSettings.isConfigured(settings::isSet)) configureLog(LogSettings.from(settings));
        log().atInfo()
                .addKeyValue("args", CommandLine.redact(args))
                .addArgument(new TerminalText(
                        "actd " + ServerVersion.ACTD + " is starting. For the full log, add --log-format=console."))
                .log("Running: ");
        ConfigValidator.check(settings);
        var config = NodeConfig.of(settings);
        var failpoints = new Failpoints();
        if (!environment.getOrDefault("ACTD_FAILPOINTS", "").isBlank()) {
            ServiceLoader.load(Failpoints.Schedule.class)
                    .findFirst()
                    .orElseThrow(() -> new ConfigException(
                            "ACTD_FAILPOINTS needs the test jar of actd-persistence in ACTD_CLASSPATH"))
                    .arm(failpoints);
        }
        Node.start(config, failpoints, new MemberProcess());
        Systemd.notifyReady();
        return RUNNING;
    }

    /**
     * Returns the flags of the configuration file, or else those of the command line and the environment. A
     * configuration file replaces command line and environment (spec OP-7).
     */
    static FlagValues applyFileOrEnvironment(FlagTable table, FlagValues commandLine, Map<String, String> environment)
            throws ConfigException, ShadowedVariableException {
        var file = commandLine.isSet("config-file")
                ? commandLine.text("config-file")
                : environment.getOrDefault("ETCD_CONFIG_FILE", "");
        if (!file.isEmpty()) {
            log().atInfo()
                    .addArgument(TerminalText.SHOWN)
                    .addKeyValue("path", file)
                    .log("loaded server configuration, other configuration command line flags and environment "
                            + "variables will be ignored if provided");
            return ConfigFile.read(table, Path.of(file));
        }
        EnvironmentVariables.apply(table, commandLine, environment);
        return commandLine;
    }

    private static void configureLog(LogSettings settings) throws UsageException, ConfigException {
        try {
            LogLevels.threshold(settings.level());
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
        try {
            Logging.configure(settings);
        } catch (IOException e) {
            throw new ConfigException("cannot open log output: " + e.getMessage());
        }
    }
}
