package io.actd.cli.actdutl;

import com.google.common.primitives.Bytes;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.engine.LevelDbLogReader;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * Reads the puts with correct checksums from single files of LevelDB and RocksDB. LevelDB's own repair would give
 * damaged blocks new checksums, and RocksDB has none in Java. Format: {@code doc/table_format.md} of LevelDB.
 */
final class EngineFiles {
    private static final int FOOTER_BYTES = 48;
    private static final long TABLE_MAGIC = 0xdb4775248b80fb57L;
    private static final int PUT = 1;

    /** Receives the records of a file. Each key begins with the number of its bucket. */
    @FunctionalInterface
    interface Visitor {
        void onRecord(byte[] key, byte[] value) throws IOException;

        /** Records of a table were skipped here. */
        default void onDamage() {}
    }

    private EngineFiles() {}

    /**
     * Reads the intact batches of a log of either engine. Returns the offset after the last one that precedes all
     * damage.
     */
    static int readLog(byte[] content, Visitor visitor) throws IOException {
        return LevelDbLogReader.salvage(content, batch -> readBatch(CodedInputStream.newInstance(batch), visitor));
    }

    private static void readBatch(CodedInputStream batch, Visitor visitor) throws IOException {
        batch.skipRawBytes(LevelDbLogReader.BATCH_HEADER_BYTES);
        while (!batch.isAtEnd()) {
            int type = batch.readRawByte();
            var key = batch.readByteArray();
            if (type == PUT) visitor.onRecord(key, batch.readByteArray());
        }
    }

    /** Reads the intact blocks of a table of LevelDB. It finds none if the index at the end of the file is damaged. */
    static void readLevelDbTable(byte[] content, Visitor visitor) throws IOException {
        var table = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
        if (table.limit() < FOOTER_BYTES) return;
        var footer = CodedInputStream.newInstance(table.slice(endOfFooter(table) - FOOTER_BYTES, FOOTER_BYTES));
        readBlock(table, footer, (key, value) -> {}); // the metaindex
        readBlock(table, footer, (separator, handle) -> {
            boolean intact = readBlock(table, CodedInputStream.newInstance(handle), (key, value) -> {
                int length = key.length - Long.BYTES; // the type and the sequence number follow
                if (key[length] == PUT) visitor.onRecord(Arrays.copyOf(key, length), value);
            });
            if (!intact) visitor.onDamage();
        });
    }

    /**
     * A power loss can leave unused bytes after a table. The footer ends with a magic number; if that is damaged, the
     * end of the file is the best guess.
     */
    private static int endOfFooter(ByteBuffer table) {
        for (int end = table.limit(); end >= FOOTER_BYTES; end--) {
            if (table.getLong(end - Long.BYTES) == TABLE_MAGIC) return end;
        }
        return table.limit();
    }

    /** Returns false if the block or its handle is damaged. */
    private static boolean readBlock(ByteBuffer table, CodedInputStream handle, Visitor visitor) throws IOException {
        int offset;
        int size;
        try {
            offset = handle.readUInt32();
            size = handle.readUInt32();
            int checksum = LevelDbLogReader.maskedCrc(table.slice(offset, size + 1));
            if (table.getInt(offset + size + 1) != checksum) return false;
        } catch (InvalidProtocolBufferException | IndexOutOfBoundsException damagedHandle) {
            return false;
        }
        int restarts = table.getInt(offset + size - Integer.BYTES);
        var in = CodedInputStream.newInstance(table.slice(offset, size - (restarts + 1) * Integer.BYTES));
        for (var key = new byte[0]; !in.isAtEnd(); ) {
            int sharedBytes = in.readUInt32();
            int ownBytes = in.readUInt32();
            int valueBytes = in.readUInt32();
            key = Bytes.concat(Arrays.copyOf(key, sharedBytes), in.readRawBytes(ownBytes));
            visitor.onRecord(key, in.readRawBytes(valueBytes));
        }
        return true;
    }

    /** Like {@link #readLevelDbTable}, for a table of revisions of RocksDB. */
    static void readRocksDbTable(Path path, Visitor visitor) throws IOException {
        RocksDB.loadLibrary();
        try (var options = new org.rocksdb.Options();
                var read = new ReadOptions().setVerifyChecksums(true);
                var table = new SstFileReader(options)) {
            table.open(path.toString());
            for (var key = new byte[0]; key != null; key = afterDamage(table, read, key)) {
                try (var records = table.newIterator(read)) {
                    for (records.seek(key); records.isValid(); records.next()) {
                        key = records.key();
                        visitor.onRecord(key, records.value());
                    }
                    records.status();
                    return;
                } catch (RocksDBException damagedBlock) {
                    visitor.onDamage();
                }
            }
        } catch (RocksDBException damagedIndex) {
            visitor.onDamage();
        }
    }

    /**
     * Finds the next key at which a seek succeeds, by an exponential search that treats keys as numbers. Returns null
     * if there is none.
     */
    private static byte @Nullable [] afterDamage(SstFileReader table, ReadOptions read, byte[] lastKey) {
        int keyBytes = 32; // more than any key has
        var failing = new BigInteger(Arrays.copyOf(lastKey.length == 0 ? new byte[] {1} : lastKey, keyBytes));
        var step = BigInteger.ONE;
        for (; !canSeek(table, read, failing.add(step)); step = step.shiftLeft(1)) {
            if (failing.add(step).toByteArray()[0] > Bucket.KEY.number()) return null;
        }
        while (!step.equals(BigInteger.ONE)) {
            step = step.shiftRight(1);
            if (!canSeek(table, read, failing.add(step))) failing = failing.add(step);
        }
        return failing.add(step).toByteArray();
    }

    private static boolean canSeek(SstFileReader table, ReadOptions read, BigInteger key) {
        try (var records = table.newIterator(read)) {
            records.seek(key.toByteArray());
            records.status();
            return true;
        } catch (RocksDBException damagedBlock) {
            return false;
        }
    }
}
