package io.actd.node.flag;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code docs/reference/flags.md} matches the flag table. With {@code -Dactd.write}, regenerates the page.
 */
class FlagPageTest {
    private static final Path PAGE = Path.of("..", "docs/reference/flags.md");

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
        if (System.getProperty("actd.write") != null) Files.writeString(PAGE, page);
        assertEquals(page.toString(), Files.readString(PAGE));
    }

    private static String support(Flag.Support support) {
        return switch (support) {
            case WORKS -> "works";
            case IGNORED -> "no effect";
            case REJECTED -> "**rejected**";
        };
    }
}
