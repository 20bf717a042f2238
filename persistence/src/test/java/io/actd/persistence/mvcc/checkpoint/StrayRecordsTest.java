package io.actd.persistence.mvcc.checkpoint;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.RecoverableStore;
import io.actd.persistence.mvcc.RecoverableStore.Command;
import io.actd.persistence.mvcc.StoreFiles;
import io.actd.persistence.mvcc.StoreModel.Op;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Puts compacted records back into the database of the revisions, as a lost deletion does. */
final class StrayRecordsTest {
    private static final long SMALL_PUT = 2;
    private static final long LARGE_PUT = 3;
    private static final long SUPERSEDED_PUT = 4;
    private static final long SMALL_TOMBSTONE = 7;
    private static final long LARGE_TOMBSTONE = 8;
    private static final long COMPACTED = 10;

    private final StoreFiles files = new StoreFiles(new Random(1), new BlobBackend.Sizes(100, 100, 1));
    private final RecoverableStore member = files.open();
    private final WriteBatch uncompacted = new WriteBatch();
    private List<String> records = List.of();
    private int hash;
    private long bytesInUse;

    @BeforeEach
    void writeAndCompact() {
        write("small", "v");
        write("large", "v".repeat(200));
        write("changed", "old");
        write("kept", "v".repeat(200));
        write("changed", "new");
        write("small", null);
        write("large", null);
        write("watched", "v");
        write("watched", null);
        write("later", "v");
        member.flush();
        try (var all = files.revisions().scan(Bucket.KEY, new byte[0], null)) {
            while (all.next()) uncompacted.put(Bucket.KEY, all.key(), all.value());
        }
        files.saveCheckpoint(member.store);
        member.apply(new Command(List.of(), COMPACTED));
        member.compactAll();
        member.store.space().defragment(true, nanos -> {});
        records = recordsOfView();
        hash = member.hash(0);
        bytesInUse = member.store.space().sizeInUseBytes();
    }

    @Test
    void putsOfDeletedKeys_areDeletedByTheNextStart() throws IOException {
        bringBack(SMALL_PUT, LARGE_PUT, SUPERSEDED_PUT);
        member.crash();
        assertTrue(member.store.checkpoint().wasLoaded());
        assertHealed();

        startWithoutCheckpoint();
        assertHealed();
    }

    @Test
    void supersededRecordsWithoutACheckpoint_areDeleted() throws IOException {
        bringBack(SMALL_PUT, SMALL_TOMBSTONE, LARGE_TOMBSTONE, SUPERSEDED_PUT);
        startWithoutCheckpoint();
        assertHealed();
    }

    @Test
    void storeThatIsOnlyRead_isHealedToo() {
        bringBack(SMALL_PUT, LARGE_PUT);
        StrayRecords.delete(
                member.backend, new Environment(Clock.system(), files.disk, new Random(1), new Failpoints()));
        assertEquals(records, recordsOfView());
    }

    @Test
    void finishedCompactionOrSearch_sparesTheNextStartTheSearch() {
        assertArrayEquals(RevisionKeys.start(COMPACTED), member.backend.stored().verifiedCompaction());
        bringBack();
        member.crash();
        assertArrayEquals(RevisionKeys.start(COMPACTED), member.backend.stored().verifiedCompaction());
    }

    private void startWithoutCheckpoint() throws IOException {
        files.disk.delete(StoreFiles.CHECKPOINT);
        files.disk.syncDirectory(StoreFiles.CHECKPOINT.getParent());
        member.crash();
        assertFalse(member.store.checkpoint().wasLoaded());
    }

    private void assertHealed() {
        assertEquals(records, recordsOfView());
        assertEquals(hash, member.hash(0));
        assertEquals(bytesInUse, member.store.space().sizeInUseBytes());
        assertEquals(3, member.store.keyCount());
        assertNull(member.store.get(ByteString.copyFromUtf8("small")));
        assertEquals(0, member.store.damage().recordCount());
    }

    /** The store then looks as if another release had run its last compaction. */
    private void bringBack(Long... revisions) {
        var batch = new WriteBatch();
        uncompacted.mutations().stream()
                .filter(record -> Set.of(revisions).contains(RevisionKeys.main(record.key())))
                .forEach(batch.mutations()::add);
        assertEquals(revisions.length, batch.mutations().size());
        files.revisions().write(batch, true);
        member.backend.stored().setVerifiedCompaction(RevisionKeys.start(1));
    }

    /** Returns what a backup or a snapshot would have. */
    private List<String> recordsOfView() {
        var found = new ArrayList<String>();
        try (Backend.View view = member.backend.flushedView();
                var all = view.scan(Bucket.KEY, new byte[0], null)) {
            while (all.next()) {
                found.add(HexFormat.of().formatHex(all.key()) + HexFormat.of().formatHex(all.value()));
            }
        }
        return found;
    }

    private void write(String key, @Nullable String value) {
        var range = KeyRange.of(ByteString.copyFromUtf8(key), ByteString.EMPTY);
        member.apply(new Command(List.of(new Op(range, value == null ? null : ByteString.copyFromUtf8(value), 0)), 0));
    }
}
