package io.actd.multijvm.damage;

import com.google.common.base.CharMatcher;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.damage.FaultyDisk.Place;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The kinds of files in a data directory. */
enum FileKind {
    BLOB("snap/*/blobs/*.blob"),
    MAIN_TABLE("snap/*/*.sst"),
    MAIN_LOG("snap/*/*.log"),
    MAIN_MANIFEST("snap/*/MANIFEST-*"),
    MAIN_CURRENT("snap/*/CURRENT"),
    MAIN_LIVE_LOGS("snap/*/LIVE-LOGS"),
    REVISIONS_TABLE("snap/*/revisions/*.sst"),
    REVISIONS_LOG("snap/*/revisions/*.log"),
    REVISIONS_MANIFEST("snap/*/revisions/MANIFEST-*"),
    REVISIONS_CURRENT("snap/*/revisions/CURRENT"),
    REVISIONS_LIVE_LOGS("snap/*/revisions/LIVE-LOGS"),
    /** Only RocksDB has this file. */
    IDENTITY("snap/*/IDENTITY"),
    CHECKPOINT("snap/*/checkpoint/index"),
    SCRUB_POSITION("snap/*/scrub"),
    DISK_JSON("disk.json"),
    LAST_WAL_SEGMENT("wal/*.wal"),
    /**
     * A segment whose entries are all in the store. It comes last, because a second segment makes each start slower.
     */
    OLD_WAL_SEGMENT("wal/0000000000000000-*.wal");

    /** The rest of a WAL segment is unused in this test. */
    private static final int MAX_READ_BYTES = 16 << 20;

    private final String glob;

    FileKind(String glob) {
        this.glob = glob;
    }

    /** Returns the files of this kind, the oldest first. */
    List<Path> list(Path dataDir) {
        var member = dataDir.resolve("member");
        var matcher = member.getFileSystem().getPathMatcher("glob:" + glob);
        return Await.pollSlowly("a listing of " + member, () -> {
            try (var files = Files.walk(member)) {
                return Optional.of(files.filter(file -> matcher.matches(member.relativize(file)))
                        .sorted()
                        .toList());
            } catch (IOException | UncheckedIOException deletedMeanwhile) {
                return Optional.empty();
            }
        });
    }

    /**
     * Waits for a file of this kind, and returns a byte that matters. In a file with records, that is one of a live
     * record.
     */
    Place locate(Path dataDir, Model model) {
        return Await.pollSlowly("a file of kind " + this, () -> list(dataDir).reversed().stream()
                .map(file -> new Place(file, offsetIn(read(file), model)))
                .filter(place -> place.offset() >= 0)
                .findFirst());
    }

    private int offsetIn(String content, Model model) {
        return switch (this) {
            case BLOB -> content.indexOf(Model.marker("large", model.compactedRound(), 0));
            case MAIN_TABLE -> content.indexOf(Model.marker("user", model.compactedRound(), 0));
            case MAIN_LOG -> content.indexOf(Model.marker("user", model.round(), 0));
            case REVISIONS_TABLE -> content.indexOf(Model.marker("small", model.compactedRound(), 0));
            case REVISIONS_LOG, LAST_WAL_SEGMENT -> content.indexOf(Model.marker("small", model.round(), 0));
            // Damage to the last record is the hardest to find, because it looks like a torn write.
            case MAIN_MANIFEST, REVISIONS_MANIFEST -> CharMatcher.isNot('\0').lastIndexIn(content);
            default -> content.length() / 2 - 1;
        };
    }

    /** Returns one character for each byte, or nothing if the member has deleted the file. */
    static String read(Path file) {
        try (var in = Files.newInputStream(file)) {
            return new String(in.readNBytes(MAX_READ_BYTES), StandardCharsets.ISO_8859_1);
        } catch (IOException deleted) {
            return "";
        }
    }
}
