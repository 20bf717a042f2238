package io.actd.persistence.state.auth;

/**
 * Hashes that show whether a user has changed. They depend only on replicated state, so all members compute the same ones.
 *
 * @param password changes with the password hash. It covers the secret salt, so it is of no use for guessing
 * @param permissions covers the user's roles and their permissions
 */
public record UserDigest(String password, String permissions) {}
