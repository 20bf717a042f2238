package io.actd.cli.actdutl;

import io.actd.extensions.api.tool.CommandRunner;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Arrays;
import picocli.CommandLine;

/** Runs {@code actdutl} within the test. */
public final class ActdutlRunner {
    private ActdutlRunner() {}

    /** Returns the exit status, a space, and all that the command has printed. */
    public static String actdutl(Object... args) {
        var out = new StringWriter();
        var line = new CommandLine(new Actdutl()).setOut(new PrintWriter(out)).setErr(new PrintWriter(out));
        int code = CommandRunner.run(
                line, Arrays.stream(args).map(Object::toString).toArray(String[]::new));
        return code + " " + out;
    }
}
