package io.actd.extensions.backup.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/** Stores the bytes that a {@link ChangeWriter} has encoded. Not thread-safe. */
sealed interface ChangeOutput extends Closeable permits PlainChangeOutput, EncryptedChangeOutput {
    /** Adds the encoding of a record. */
    void append(ChangeRecord record, byte[] encoded) throws IOException;

    /** Makes all records durable. */
    void force() throws IOException;

    /** Whether the file should be finished, because it has grown too large. */
    boolean isFull();

    /** Adds the end record, syncs the file, and gives it its final name, which it returns. */
    Path finish(byte[] endRecord) throws IOException;
}
