package io.actd.node.flag;

/** Thrown for a malformed command line. The message and usage go to stderr; exit status 2 (spec operations.md §1). */
public final class UsageException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message is printed above the usage. */
    public UsageException(String message) {
        super(message);
    }
}
