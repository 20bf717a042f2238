package io.actd.node.flag;

import java.util.ArrayList;
import java.util.Locale;

/** The output of {@code --help} and {@code --help-all}, for a terminal of 80 columns. */
public final class HelpText {
    /** Printed to stderr after a usage error. */
    public static final String USAGE = """
            Usage: actd [flags]
            "actd --help" shows examples, and "actd --help-all" lists all flags.
            """;

    private static final String EXAMPLES = """
            Usage: actd [flags]

            Examples:
              actd                    # one member on localhost:2379, data in ./default.etcd
              actd --data-dir /var/lib/actd --listen-client-urls http://0.0.0.0:2379 \\
                   --advertise-client-urls http://10.0.0.1:2379   # serve other machines too
              actd-cluster            # three members on this machine

            """;

    /** The output of {@code --help}, which also fits into 24 lines. */
    public static final String SUMMARY = EXAMPLES + """
            Common flags:
              --name NAME                         Name of this member [default]
              --data-dir DIR                      Where the data is kept [NAME.etcd]
              --listen-client-urls URLS           Serve clients here [http://localhost:2379]
              --advertise-client-urls URLS        Where clients can reach this member
              --listen-peer-urls URLS             Serve peers here [http://localhost:2380]
              --initial-advertise-peer-urls URLS  Where peers can reach this member
              --initial-cluster NAME=URL,...      Names and peer URLs of a new cluster
              --auto-compaction-retention TIME    History to keep, such as 1h [all of it]
              --log-format json|console           Write the full log, also in a terminal
              --config-file FILE                  Read all settings from this YAML file

            "actd --help-all" lists all flags, including those for TLS and monitoring.
            Each flag is also an environment variable: --data-dir is ETCD_DATA_DIR.
            """;

    private static final int WIDTH = 80;
    private static final String INDENT = " ".repeat(6);

    private HelpText() {}

    /** Returns the output of {@code --help-all}: every visible flag with its default, by section. */
    public static String all(FlagTable table) {
        var text = new StringBuilder(EXAMPLES);
        table.groups().forEach((title, flags) -> {
            if (title.equals("-")) return;
            text.append(title).append(":\n");
            for (var flag : flags) {
                text.append("  --" + flag.name() + (flag.type().isBool() ? "" : " " + placeholder(flag)) + "\n");
                text.append(wrap(description(flag)));
            }
            text.append('\n');
        });
        return text.append(NOTES).toString();
    }

    private static String description(Flag flag) {
        var plain = flag.defaultValue().isEmpty()
                || (flag.type().isBool() && flag.defaultValue().equals("false"));
        var support =
                switch (flag.support()) {
                    case WORKS -> "";
                    case IGNORED -> " (no effect)";
                    case REJECTED -> " (not yet)";
                };
        return flag.help() + (plain ? "" : " [" + flag.defaultValue() + "]") + support;
    }

    private static String wrap(String text) {
        var lines = new ArrayList<String>();
        for (var word : text.split(" ")) {
            boolean fits = !lines.isEmpty() && lines.getLast().length() + 1 + word.length() <= WIDTH;
            lines.add(fits ? lines.removeLast() + " " + word : INDENT + word);
        }
        return String.join("\n", lines) + "\n";
    }

    private static String placeholder(Flag flag) {
        return switch (flag.type().kind()) {
            case CHOICE -> String.join("|", flag.type().choices());
            case URL_MAP -> "NAME=URL,...";
            case URLS -> "URLS";
            case STRING, BOOL, INT, UINT, DURATION, LIST, GATES ->
                flag.type().kind().name().toLowerCase(Locale.ROOT);
        };
    }

    private static final String NOTES = """
            [x] is the default.
            (no effect): accepted for compatibility with etcd, and ignored.
            (not yet): not implemented; any value other than the default is rejected.
            Flags take one dash or two, and --flag=value or --flag value. Booleans take only
            --flag or --flag=false. Durations are written as 300ms, 5s or 1h30m.
            Each flag is also an environment variable: --data-dir is ETCD_DATA_DIR.
            """;
}
