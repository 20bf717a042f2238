package io.actd.extensions.api.tool;

/**
 * Makes the tool exit with {@code Error: TEXT} on standard error and an exit status of etcd's tools (spec ctl.md §1.2).
 */
public final class CommandException extends RuntimeException {
    /** A general failure. */
    public static final int ERROR = 1;
    /** An unknown value for a flag, or a format that the command does not support. */
    public static final int BAD_VALUE = 4;
    /** Missing arguments, too many, or arguments that exclude each other. */
    public static final int BAD_ARGUMENTS = 128;

    private final int exitCode;

    /** Creates an exception without a stack trace; {@code text} is printed after {@code Error:}. */
    public CommandException(int exitCode, String text) {
        super(text, null, false, false);
        this.exitCode = exitCode;
    }

    public static CommandException error(String text) {
        return new CommandException(ERROR, text);
    }

    public static CommandException badArguments(String text) {
        return new CommandException(BAD_ARGUMENTS, text);
    }

    public int exitCode() {
        return exitCode;
    }
}
