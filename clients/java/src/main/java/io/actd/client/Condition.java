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
     * Negates a condition on a single key, or {@link Keys#exists} or {@link Keys#isAbsent} on a range. For any other
     * equality on a range, the result requires the opposite of every key in it. A condition on the value of a missing
     * key is false, and so is its negation.
     *
     * @throws IllegalStateException for any other GREATER or LESS on a range or a value, whose opposite etcd cannot
     *     express; use the transaction's {@code otherwise} branch
     */
    public Condition not() {
        if (equals(keys.exists())) return keys.isAbsent();
        return switch (operator) {
            case EQUAL -> new Condition(keys, target, Operator.NOT_EQUAL, number, value);
            case NOT_EQUAL -> new Condition(keys, target, Operator.EQUAL, number, value);
            case GREATER -> withBound(Operator.LESS, Math.incrementExact(number));
            case LESS -> withBound(Operator.GREATER, Math.decrementExact(number));
        };
    }

    private Condition withBound(Operator opposite, long bound) {
        if (target == Target.VALUE || !keys.isSingleKey()) {
            throw new IllegalStateException(
                    operator + " on a range or a value cannot be negated; use the transaction's otherwise branch");
        }
        return new Condition(keys, target, opposite, bound, value);
    }
}
