package io.actd.cli.actdctl;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Runs {@code actdctl} within the test. With an empty endpoint, the arguments name the endpoints. */
public record ActdctlRunner(String endpoint) {
    /** The output and the exit status of a command. */
    public record Result(int exitCode, String out, String err) {}

    public Result run(String... args) {
        return runWith("", args);
    }

    /** The default timeout is too short for a busy machine. The command timeout also extends the time to connect. */
    public Map<String, String> environment(String... args) {
        var variables = new HashMap<String, String>();
        if (!endpoint.isEmpty()) variables.put("ETCDCTL_ENDPOINTS", endpoint);
        if (Stream.of(args).noneMatch(arg -> arg.startsWith("--command-timeout"))) {
            variables.put("ETCDCTL_COMMAND_TIMEOUT", "60s");
        }
        return variables;
    }

    /** Runs a command with {@code input} on standard input. */
    public Result runWith(String input, String... args) {
        return runWith(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), args);
    }

    public Result runWith(InputStream input, String... args) {
        return runWith(environment(args), input, args);
    }

    /**
     * Runs a command and returns its exit status. It replaces neither standard input nor standard error, so concurrent
     * tests can use it.
     */
    int runWithSharedStreams(OutputStream out, String... args) {
        var tool = new Actdctl();
        tool.out = out;
        return tool.execute(environment(args), args);
    }

    public synchronized Result runWith(Map<String, String> variables, InputStream input, String... args) {
        var in = System.in;
        var err = System.err;
        var errors = new ByteArrayOutputStream();
        var tool = new Actdctl();
        var out = new ByteArrayOutputStream();
        tool.out = out;
        System.setIn(input);
        System.setErr(new PrintStream(errors, true, StandardCharsets.UTF_8));
        try {
            int code = tool.execute(variables, args);
            return new Result(code, out.toString(StandardCharsets.UTF_8), errors.toString(StandardCharsets.UTF_8));
        } finally {
            System.setIn(in);
            System.setErr(err);
        }
    }
}
