package io.actd.persistence.bbolt;

import java.io.IOException;

/** Thrown if a file is corrupt or is not a bbolt file. */
public final class CorruptBoltFileException extends IOException {
    CorruptBoltFileException(long page, String reason) {
        super("corrupt at page " + page + ": " + reason);
    }

    CorruptBoltFileException(String reason) {
        super(reason);
    }
}
