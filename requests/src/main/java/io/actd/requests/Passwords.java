package io.actd.requests;

import io.actd.requests.scheduler.Requester;
import java.util.concurrent.CompletionStage;

/**
 * The slow and random parts of a login. A stage fails if the turn of its requester does not come in time. Thread-safe.
 */
public interface Passwords {
    /** Returns the hash of a password in bcrypt's format, {@code $2a$10$…} (spec A-6). */
    CompletionStage<String> hash(String password, Requester requester);

    /** Returns whether the password has this hash; false if that is malformed. */
    CompletionStage<Boolean> matches(String password, String hash, Requester requester);

    /** Returns unpredictable letters for a simple token. */
    String newToken();
}
