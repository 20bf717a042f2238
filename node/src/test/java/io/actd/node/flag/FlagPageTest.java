package io.actd.node.flag;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code docs/reference/flags.md} and the Helm chart's {@code flags.yaml} match the flag table. With
 * {@code -Dactd.write}, regenerates them.
 */
class FlagPageTest {
    private static final Path PAGE = Path.of("..", "docs/reference/flags.md");
    private static final Path CHART_FLAGS = Path.of("..", "deploy/helm/actd/flags.yaml");

    @Test
    void referencePage_matchesFlagTable() throws Exception {
        var page = new StringBuilder("""
                # Flags

                actd accepts all flags of etcd 3.7, and adds a few. Each flag can also be set as an environment variable (`ETCD_DATA_DIR`)
                or in the configuration file.

                - **works**: behaves as in etcd.
                - **no effect**: accepted so that an etcd configuration also starts actd. The description says why.
                - **rejected**: any value other than the default fails startup.
                """);
        FlagTable.load().groups().forEach((title, flags) -> {
            if (title.equals("-")) return;
            page.append("\n## ")
                    .append(title)
                    .append("\n\n| flag | default | support | description |\n|---|---|---|---|\n");
            for (var flag : flags) {
                var given = flag.defaultValue().isEmpty() ? "" : "`" + flag.defaultValue() + "`";
                page.append("| `%s` | %s | %s | %s |\n"
                        .formatted(flag.name(), given, support(flag.support()), flag.help()));
            }
        });
        assertGenerated(PAGE, page.toString());
    }

    @Test
    void chartFlags_matchFlagTable() throws Exception {
        var table = FlagTable.load();
        var names = new TreeSet<>(table.names());
        // These configure nothing.
        table.groups().get("-").forEach(flag -> names.remove(flag.name()));
        names.removeAll(List.of("help", "help-all", "version"));
        var text = new StringBuilder("""
                # The server's flags, each with its type or its choices. The chart checks the value "flags" against them.
                # Generated from the flags.table files by: ./check FlagPageTest -Dactd.write=true
                """);
        for (var name : names) {
            var type = table.find(name).orElseThrow().type();
            var notation = type.choices().isEmpty() ? type.kind().name().toLowerCase(Locale.ROOT) : type.choices();
            text.append(name + ": " + notation + "\n");
        }
        assertGenerated(CHART_FLAGS, text.toString());
    }

    private static void assertGenerated(Path file, String expected) throws IOException {
        if (System.getProperty("actd.write") != null) Files.writeString(file, expected);
        assertEquals(expected, Files.readString(file), "regenerate " + file + " with -Dactd.write=true");
    }

    private static String support(Flag.Support support) {
        return switch (support) {
            case WORKS -> "works";
            case IGNORED -> "no effect";
            case REJECTED -> "**rejected**";
        };
    }
}
