package io.actd.node.flag;

import java.util.Locale;

/** The output of {@code --help}. */
public final class HelpText {
    /** Printed to stderr after a usage error, and before the list of flags. */
    public static final String USAGE = """
            Usage:

              actd [flags]
                Start a member. Without flags, it forms a single-member cluster on localhost:2379 with its data in default.etcd.

              actd --config-file FILE
                Start a member with a YAML configuration file. Other flags and environment variables are ignored.

              actd --version
              actd --help
            """;

    private static final int COLUMN = 34;

    private HelpText() {}

    /** Returns every visible flag with its default, by section, for stdout. */
    public static String flags(FlagTable table) {
        var text = new StringBuilder();
        table.groups().forEach((title, flags) -> {
            if (title.equals("-")) return;
            text.append(title).append(":\n");
            for (var flag : flags) line(text, flag);
            text.append('\n');
        });
        return text.append(NOTES).toString();
    }

    private static void line(StringBuilder text, Flag flag) {
        var head = "  --" + flag.name() + (flag.type().isBool() ? "" : " " + placeholder(flag));
        text.append(head)
                .append(head.length() < COLUMN ? " ".repeat(COLUMN - head.length()) : "\n" + " ".repeat(COLUMN));
        text.append(flag.help());
        var plain = flag.defaultValue().isEmpty()
                || (flag.type().isBool() && flag.defaultValue().equals("false"));
        if (!plain) text.append(" [").append(flag.defaultValue()).append(']');
        switch (flag.support()) {
            case WORKS -> {}
            case IGNORED -> text.append(" (no effect)");
            case REJECTED -> text.append(" (not yet)");
        }
        text.append('\n');
    }

    private static String placeholder(Flag flag) {
        return switch (flag.type().kind()) {
            case CHOICE -> String.join("|", flag.type().choices());
            case URL_MAP -> "NAME=URL,...";
            case URLS -> "URLS";
            case STRING, BOOL, INT, UINT, FLOAT, DURATION, LIST, GATES ->
                flag.type().kind().name().toLowerCase(Locale.ROOT);
        };
    }

    private static final String NOTES = """
            [x] is the default. (no effect): accepted for compatibility with etcd, and ignored.
            (not yet): not implemented; any value other than the default is rejected at startup.
            Flags take one dash or two, and --flag=value or --flag value; booleans only --flag or --flag=false.
            Durations: 300ms, 5s, 1h30m. Flags can also be set as environment variables: --data-dir is ETCD_DATA_DIR.
            """;
}
