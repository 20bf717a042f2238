package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.fuzzing.FuzzTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** An input is the manifest of an encrypted backup that has lost all its other files. */
class ManifestFuzzTest extends FuzzTarget {
    private static final String SEED = """
            actd backup manifest 1
            20270101T000000Z changes 20270101T000000Z-r8 20270101T010000Z-r1200 17
            20270101T000000Z snapshot 20270101T000000Z-r7 20270101T000000Z-r7 1
            20270102T000000Z snapshot 20270102T000000Z-r1300 20270102T000000Z-r1300 1
            end
            """;

    private Backup backup;

    @BeforeAll
    void open(@TempDir Path directory) {
        backup = new BackupDirectory(directory);
    }

    @Override
    protected List<byte[]> seeds() {
        return texts(SEED, "actd backup manifest 1\nend\n");
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        var losses = Manifest.losses(input, List.of(), backup);
        byte[] written;
        try {
            written = Manifest.parse(input, backup).bytes();
        } catch (IOException rejected) {
            assertEquals(List.of(new Backup.Loss(rejected.getMessage(), true)), losses);
            return false;
        }
        assertArrayEquals(written, Manifest.parse(written, backup).bytes());
        long runs = text(written).lines().count() - 2;
        assertTrue(losses.size() >= runs, losses::toString);
        return true;
    }
}
