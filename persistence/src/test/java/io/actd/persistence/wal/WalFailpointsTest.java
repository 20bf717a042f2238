package io.actd.persistence.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class WalFailpointsTest {
    @Test
    void documentation_listsEachOnce() throws IOException {
        var records = Pattern.compile("^\\| `(wal-[a-z-]+)` \\|", Pattern.MULTILINE)
                .matcher(Files.readString(Path.of("../docs/design/failpoints.md")));
        assertEquals(
                WalFailpoints.ALL,
                records.results().map(record -> record.group(1)).toList());
    }
}
