package io.actd.requests;

import java.lang.ref.Cleaner;

/**
 * Frees the resources of a response once: when it is run, or else after an HTTP server has dropped it without notice.
 */
final class Release implements Runnable {
    private static final Cleaner CLEANER = Cleaner.create();

    private final Cleaner.Cleanable cleanable;

    Release(Runnable action) {
        this.cleanable = CLEANER.register(this, action);
    }

    @Override
    public void run() {
        cleanable.clean();
    }
}
