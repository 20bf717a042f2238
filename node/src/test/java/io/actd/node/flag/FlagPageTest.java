package io.actd.node.flag;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** {@code docs/reference/flags.md} says what the server's own table says. With {@code -Dactd.write} it is written anew. */
class FlagPageTest {
    private static final Path PAGE = Path.of("..", "docs/reference/flags.md");

    @Test
    void page_isTheTable() throws Exception {
        var page = new StringBuilder("""
                # Flags

                All flags of etcd 3.7, and those beyond it. Each is also an environment variable (`ETCD_DATA_DIR`) and a field of the
                configuration file.

                - **works**: as in etcd.
                - **no effect**: accepted, so that a configuration of etcd starts actd, too. The row says why.
                - **refused**: accepted at its default only; any other value stops the start.
                """);
        FlagTable.load().groups().forEach((title, flags) -> {
            if (title.equals("-")) return;
            page.append("\n## ").append(title).append("\n\n| flag | default | | meaning |\n|---|---|---|---|\n");
            for (var flag : flags) {
                var given = flag.defaultValue().isEmpty() ? "" : "`" + flag.defaultValue() + "`";
                page.append("| `%s` | %s | %s | %s |\n"
                        .formatted(flag.name(), given, standing(flag.standing()), flag.help()));
            }
        });
        if (System.getProperty("actd.write") != null) Files.writeString(PAGE, page);
        assertEquals(page.toString(), Files.readString(PAGE));
    }

    private static String standing(Flag.Standing standing) {
        return switch (standing) {
            case WORKS -> "works";
            case IGNORED -> "no effect";
            case REFUSED -> "**refused**";
        };
    }
}
