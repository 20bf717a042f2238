package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManifestTest {
    private static final Backup BACKUP = new BackupDirectory(Path.of("unused"));
    private static final Path OLD_SNAPSHOT = file("r8.k00000000.db.age");
    private static final Path SNAPSHOT = file("r10.k00000000.db.age");
    private static final Path FIRST = file("r9.k00000000.1-1-1-1-1-1-1.changes.age");
    private static final Path MIDDLE = file("r10.k00000000.1-1-1-1-1-1-1.changes.age");
    private static final Path LAST = file("r11.k00000000.journal");
    private static final List<Path> ALL = List.of(FIRST, MIDDLE, LAST, OLD_SNAPSHOT, SNAPSHOT);

    private static Path file(String name) {
        return Path.of("20261220T104207Z", "20261220T104207Z-" + name);
    }

    private static Manifest manifest() throws IOException {
        return Manifest.parse(new byte[0], BACKUP).with(ALL).with(ALL);
    }

    /** Returns whether each loss is at the end. */
    private static List<Boolean> lossesWithout(Manifest manifest, Path... missing) {
        var files =
                ALL.stream().filter(file -> !List.of(missing).contains(file)).toList();
        return Manifest.losses(manifest.bytes(), files, BACKUP).stream()
                .map(Backup.Loss::isAtEnd)
                .toList();
    }

    @Test
    void eachMissingFile_isOneLoss() throws IOException {
        assertEquals(List.of(), lossesWithout(manifest()));
        assertEquals(List.of(false), lossesWithout(manifest(), FIRST));
        assertEquals(List.of(false), lossesWithout(manifest(), MIDDLE));
        assertEquals(List.of(true), lossesWithout(manifest(), LAST));
        assertEquals(List.of(false), lossesWithout(manifest(), OLD_SNAPSHOT));
        assertEquals(List.of(true), lossesWithout(manifest(), SNAPSHOT));
    }

    @Test
    void expiredFiles_areNoLossBeforeOrAfterTheirDeletion() throws IOException {
        var manifest = manifest().without(List.of(FIRST, OLD_SNAPSHOT), ALL);
        assertEquals(List.of(), lossesWithout(manifest));
        assertEquals(List.of(), lossesWithout(manifest, FIRST, OLD_SNAPSHOT));
        assertEquals(List.of(false), lossesWithout(manifest, FIRST, OLD_SNAPSHOT, MIDDLE));
    }
}
