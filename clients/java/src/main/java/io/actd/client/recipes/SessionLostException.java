package io.actd.client.recipes;

import io.actd.client.StoreException;

/** The session ended while the program waited. All locks of the session are free again. */
public final class SessionLostException extends StoreException {
    SessionLostException() {
        super("the session is lost", "ABORTED");
    }
}
