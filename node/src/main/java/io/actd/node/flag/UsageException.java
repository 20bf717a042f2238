package io.actd.node.flag;

/** Thrown for a malformed command line. The message and usage go to stderr; exit status 2 (spec operations.md §1). */
public final class UsageException extends Exception {
    /** Creates an exception whose message is printed above the usage. */
    public UsageException(String message) {
        super(message);
    }
}
