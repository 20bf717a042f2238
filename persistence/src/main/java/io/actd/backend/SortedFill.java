package io.actd.backend;

import io.actd.environment.Disk;
import io.actd.environment.engine.Bucket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Fills a new store with rows that come in order, several times as fast as the engine would: each row is written once, into the
 * table where it stays. The engine opens the directory afterwards. Formats: {@code doc/table_format.md}, {@code
 * doc/log_format.md} and {@code db/version_edit.cc} of LevelDB. One thread.
 */
public final class SortedFill {
    /** With larger tables the engine would rewrite more when some rows of a table are deleted. */
    private static final int TABLE_BYTES = 8 << 20;

    /** Tables that are written at the same time: one waits for the disk while another is copied to it. */
    public static final int WRITERS = 2;

    private static final int BLOCK_BYTES = 4 << 10;
    private static final int WHOLE_KEY_EACH = 16;

    /** Follows each key: LevelDB's type of a put, and sequence number 1. */
    private static final byte[] PUT_FIRST = {1, 1, 0, 0, 0, 0, 0, 0};

    static final long MAGIC = 0xdb4775248b80fb57L;
    static final int FOOTER_BYTES = 48;
    private static final int MANIFEST = 1;

    /** Level 1 may have 10 MB, each level below ten times as much as the one above it. */
    private static final long LEVEL_1_BYTES = 10 << 20;

    private static final int LAST_LEVEL = 6;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record TableFile(int number, long size, byte[] firstKey, byte[] lastKey) {}

    private final Path directory;
    private final Disk disk;
    private final Executor writer;
    private final List<TableFile> tables = new ArrayList<>();
    private final TableBlock block = new TableBlock(WHOLE_KEY_EACH);
    private final TableBlock index = new TableBlock(1);
    private byte @Nullable [] firstKey;
    private Bytes table = new Bytes(TABLE_BYTES + (1 << 20));
    /** The tables before, on their way to the disk; their memory is used again. */
    private final Queue<CompletableFuture<Bytes>> written = new ArrayDeque<>();

    private SortedFill(Path directory, Disk disk, Executor writer) {
        this.directory = directory;
        this.disk = disk;
        this.writer = writer;
        for (int i = 0; i < WRITERS; i++) {
            written.add(CompletableFuture.completedFuture(new Bytes(TABLE_BYTES + (1 << 20))));
        }
    }

    /**
     * Begins in an empty directory; null where new stores are not of LevelDB.
     *
     * @param writer writes tables while the next one is made, with {@link #WRITERS} threads at best
     */
    public static @Nullable SortedFill begin(Path directory, Disk disk, Executor writer) {
        return Library.ofThisMachine() == Library.LEVELDB ? new SortedFill(directory, disk, writer) : null;
    }

    /** Adds a row, unless it does not come behind all others: then it returns false. */
    public boolean add(Bucket bucket, byte[] key, byte[] value) {
        var stored = new byte[1 + key.length + PUT_FIRST.length];
        stored[0] = bucket.number();
        System.arraycopy(key, 0, stored, 1, key.length);
        System.arraycopy(PUT_FIRST, 0, stored, 1 + key.length, PUT_FIRST.length);
        if (!isBehind(block.lastKey(), stored)) return false;
        if (firstKey == null) firstKey = stored;
        block.add(stored, value);
        if (block.size() >= BLOCK_BYTES) {
            endBlock();
            if (table.size() >= TABLE_BYTES) endTable();
        }
        return true;
    }

    private static boolean isBehind(byte[] last, byte[] next) {
        int behind = PUT_FIRST.length;
        return last.length == 0
                || Arrays.compareUnsigned(last, 0, last.length - behind, next, 0, next.length - behind) < 0;
    }

    private void endBlock() {
        if (!block.isEmpty()) index.add(block.lastKey(), block.moveTo(table));
    }

    private void endTable() {
        endBlock();
        var first = firstKey;
        if (first == null) return;
        var footer = new Bytes(FOOTER_BYTES);
        var filters = new TableBlock(1).moveTo(table); // none
        footer.put(filters, 0, filters.length);
        var rows = index.moveTo(table);
        footer.put(rows, 0, rows.length);
        while (footer.size() < FOOTER_BYTES - Long.BYTES) footer.putByte(0);
        footer.putInt((int) MAGIC);
        footer.putInt((int) (MAGIC >>> Integer.SIZE));
        table.put(footer);
        var made = new TableFile(MANIFEST + 1 + tables.size(), table.size(), first, block.lastKey());
        tables.add(made);
        firstKey = null;
        var full = table;
        table = await(written.remove());
        written.add(CompletableFuture.supplyAsync(
                () -> {
                    write(tableName(made.number), full.content());
                    full.clear();
                    return full;
                },
                writer));
    }

    static String tableName(long number) {
        return String.format(Locale.ROOT, "%06d.sst", number);
    }

    private static Bytes await(CompletableFuture<Bytes> table) {
        try {
            return table.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof UncheckedIOException failed ? failed : e;
        }
    }

    private void write(String name, ByteBuffer content) {
        try (var file = disk.open(directory.resolve(name))) {
            file.write(new ByteBuffer[] {content}, 0);
            file.sync();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + directory.resolve(name) + ": " + e.getMessage(), e);
        }
    }

    /** Makes all rows durable; from now on the directory is the engine's. */
    public void finish() {
        endTable();
        written.forEach(SortedFill::await);
        var manifest = String.format(Locale.ROOT, "MANIFEST-%06d", MANIFEST);
        write(manifest, LevelDbLogs.of(manifest()));
        write("CURRENT", ByteBuffer.wrap((manifest + "\n").getBytes(StandardCharsets.US_ASCII)));
    }

    private ByteBuffer manifest() {
        long bytes = tables.stream().mapToLong(TableFile::size).sum();
        int level = 1;
        // The level must have room for as much again, so that the engine need not move the tables soon.
        for (long most = LEVEL_1_BYTES; level < LAST_LEVEL && most < 2 * bytes; most *= 10) level++;
        var edit = new Bytes(1 << 10);
        edit.putVarint(1);
        edit.putText("leveldb.BytewiseComparator".getBytes(StandardCharsets.US_ASCII));
        putNumber(edit, 2, 0); // the log that goes with it: none
        putNumber(edit, 3, MANIFEST + 1 + tables.size()); // the next file
        putNumber(edit, 4, PUT_FIRST[1]); // the last sequence number
        for (var file : tables) {
            putNumber(edit, 7, level);
            edit.putVarint(file.number);
            edit.putVarint(file.size);
            edit.putText(file.firstKey);
            edit.putText(file.lastKey);
        }
        return edit.content();
    }

    private static void putNumber(Bytes edit, int field, long value) {
        edit.putVarint(field);
        edit.putVarint(value);
    }
}
