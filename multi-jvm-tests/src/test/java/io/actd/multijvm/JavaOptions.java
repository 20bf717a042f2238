package io.actd.multijvm;

import java.util.Map;

/** Options for the JVM of a member. */
public final class JavaOptions {
    private static final String VARIABLE = "ACTD_JAVA_OPTS";

    private JavaOptions() {}

    /** Returns the environment that adds these options to those with which the build lets members start cheaply. */
    public static Map<String, String> environment(String options) {
        return Map.of(VARIABLE, System.getenv().getOrDefault(VARIABLE, "") + " " + options);
    }
}
