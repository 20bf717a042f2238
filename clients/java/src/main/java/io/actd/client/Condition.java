package io.actd.client;

/**
 * A condition of a transaction, etcd's {@code Compare}. If all conditions hold, the {@code then} operations run.
 * {@link Keys} has factory methods.
 *
 * @param number the operand, unless {@code target} is VALUE
 * @param value the operand if {@code target} is VALUE
 */
public record Condition(Keys keys, Target target, Operator operator, long number, Bytes value) {
    /** The property of a key that is compared. */
    public enum Target {
        /** The number of writes since the key was created. */
        VERSION,
        /** Revision at which the key was created; 0 if it does not exist. */
        CREATE_REVISION,
        /** Revision of the last write; 0 if the key does not exist. */
        MOD_REVISION,
        /** The key's value. */
        VALUE,
        /** The key's lease ID; 0 for none. */
        LEASE
    }

    /** The comparison operator. */
    public enum Operator {
        /** Equal to the operand. */
        EQUAL,
        /** Greater than the operand. */
        GREATER,
        /** Less than the operand. */
        LESS,
        /** Not equal to the operand. */
        NOT_EQUAL
    }

    /**
     * Negates a condition on a single key.
     *
     * @throws IllegalStateException if the operator is GREATER or LESS
     */
    public Condition not() {
        return switch (operator) {
            case EQUAL -> new Condition(keys, target, Operator.NOT_EQUAL, number, value);
            case NOT_EQUAL -> new Condition(keys, target, Operator.EQUAL, number, value);
            case GREATER, LESS -> throw new IllegalStateException("only EQUAL and NOT_EQUAL can be negated");
        };
    }
}
