package io.actd.client;

/**
 * A condition of a transaction: if all hold, it does its {@code then} operations. Made by {@link Keys}.
 *
 * @param number the number to compare with, unless {@code of} is VALUE
 * @param value the value to compare with if {@code of} is VALUE
 */
public record Condition(Keys keys, Of of, Is is, long number, Bytes value) {
    /** The property of a key that is compared. */
    public enum Of {
        /** Number of values since the key was created. */
        VERSION,
        /** Revision at which the key was created; 0 if it does not exist. */
        CREATE_REVISION,
        /** Revision of the newest value; 0 if the key does not exist. */
        MOD_REVISION,
        /** Its value. */
        VALUE,
        /** Its lease, 0 for none. */
        LEASE
    }

    /** How it is compared. */
    public enum Is {
        /** The same. */
        EQUAL,
        /** More than. */
        GREATER,
        /** Less than. */
        LESS,
        /** Not the same. */
        NOT_EQUAL
    }

    /** The opposite, for one key. */
    public Condition not() {
        return switch (is) {
            case EQUAL -> new Condition(keys, of, Is.NOT_EQUAL, number, value);
            case NOT_EQUAL -> new Condition(keys, of, Is.EQUAL, number, value);
            case GREATER, LESS -> throw new IllegalStateException("only equality has an opposite");
        };
    }
}
