package io.actd.raft;

/** A rule of the simulation does not hold. Any other error is a failure of the simulation itself. */
final class RuleViolation extends AssertionError {
    private static final long serialVersionUID = 1L;

    RuleViolation(String rule, Object evidence) {
        super(rule + ": " + evidence);
    }
}
