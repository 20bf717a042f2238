package io.actd.persistence.backend;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;

/**
 * The blob files of a store as plain bytes, for copying them to another store (ADR 19). Nothing here verifies a
 * checksum. Only one thread may change the files, and only while the store is not in use. Blocking I/O.
 */
public interface BlobDirectory {
    /** Returns the size of each file in bytes, by its number. */
    Map<Long, Long> sizes();

    /** Returns a number that no file exceeds. */
    long lastNumber();

    /** Fills the buffer and leaves its position. Returns false if the file is missing, too short or unreadable. */
    boolean read(long file, long offset, ByteBuffer target);

    /**
     * Deletes all files but these. The store must have no records yet.
     *
     * @param reservedNumber the files up to this number are left to {@link #append}, and the store's own follow them
     */
    void retain(Set<Long> files, long reservedNumber);

    /** Appends bytes to a file with a reserved number, which is created if necessary. Leaves the buffer's position. */
    void append(long file, ByteBuffer bytes);

    /** Waits for the previous sync, and starts to sync what was retained or appended since. */
    void startSync();

    /** Makes all retained and appended bytes durable. */
    void sync();
}
