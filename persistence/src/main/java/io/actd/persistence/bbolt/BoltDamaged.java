package io.actd.persistence.bbolt;

import java.io.IOException;

/** A file that is not what bbolt writes, or not any more. */
public final class BoltDamaged extends IOException {
    BoltDamaged(long page, String reason) {
        super("damaged at page " + page + ": " + reason);
    }

    BoltDamaged(String reason) {
        super(reason);
    }
}
