package io.actd.persistence.bbolt;

import java.io.IOException;

/** A file that is not what bbolt writes, or not any more. */
public final class CorruptBoltFileException extends IOException {
    CorruptBoltFileException(long page, String reason) {
        super("damaged at page " + page + ": " + reason);
    }

    CorruptBoltFileException(String reason) {
        super(reason);
    }
}
