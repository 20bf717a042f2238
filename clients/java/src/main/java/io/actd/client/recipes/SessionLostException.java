package io.actd.client.recipes;

import io.actd.client.StoreException;

/** The session was lost while waiting. The process no longer holds any of the session's locks. */
public final class SessionLostException extends StoreException {
    SessionLostException() {
        super("the session is lost", "ABORTED");
    }
}
