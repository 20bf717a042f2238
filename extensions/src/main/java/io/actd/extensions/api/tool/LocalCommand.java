package io.actd.extensions.api.tool;

import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base class of commands that need no server. {@link CommandRunner} reports their exceptions. */
public abstract class LocalCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    protected abstract void run() throws IOException;

    @Override
    public final Integer call() throws IOException {
        run();
        return 0;
    }

    final CommandSpec spec() {
        return Objects.requireNonNull(spec);
    }

    /** Returns the command of the whole tool. */
    protected final CommandSpec root() {
        return spec().root();
    }

    /** Returns the value of {@code --write-out}. */
    protected final String format() {
        return root().findOption("--write-out").getValue();
    }

    /** Writes to standard output. */
    protected final void print(CharSequence text) {
        spec().commandLine().getOut().append(text).flush();
    }

    /** Writes a line to standard error. */
    protected final void printError(String line) {
        spec().commandLine().getErr().append(line + "\n").flush();
    }

    protected final void printWarning(String text) {
        printError("Warning: " + text);
    }

    /** Returns the text for the value of {@code --write-out}. */
    public static String selectFormat(String format, String simple, String json, String fields, String table) {
        return switch (format) {
            case "simple" -> simple + "\n";
            case "json" -> json + "\n";
            case "fields" -> fields;
            case "table" -> table;
            case "protobuf" ->
                throw new CommandException(CommandException.BAD_VALUE, "protobuf not supported as output format");
            default -> throw new CommandException(CommandException.BAD_VALUE, "unsupported output format");
        };
    }
}
