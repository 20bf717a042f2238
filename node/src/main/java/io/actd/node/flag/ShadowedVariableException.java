package io.actd.node.flag;

/** Thrown if a flag is set both on the command line and in the environment (spec OP-5). Exit status 1. */
public final class ShadowedVariableException extends Exception {
    private final String variable;

    ShadowedVariableException(String variable) {
        super("conflicting environment variable is shadowed by corresponding command-line flag "
                + "(either unset environment variable or disable flag))");
        this.variable = variable;
    }

    /** Returns the variable as {@code ETCD_NAME=value}. */
    public String variable() {
        return variable;
    }
}
