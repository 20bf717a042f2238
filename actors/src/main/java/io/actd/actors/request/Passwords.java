package io.actd.actors.request;

import java.util.concurrent.CompletionStage;

/** The slow and random parts of a login. A stage fails with {@code too many requests} if too many wait. Thread-safe. */
public interface Passwords {
    /** Returns the hash of a password in bcrypt's format, {@code $2a$10$…} (spec A-6). */
    CompletionStage<String> hash(String password);

    /** Returns whether the password has this hash; false if that is malformed. */
    CompletionStage<Boolean> matches(String password, String hash);

    /** Returns unpredictable letters for a simple token. */
    String newToken();
}
