package io.actd.testkit;

/**
 * Selects the size of a test. CI runs each test at the smallest size that still reaches its situation. The nightly run
 * sets {@code -Dactd.fullSize=true}, and runs the same test with production limits or with more repetitions.
 */
public final class TestSize {
    private static final boolean FULL = Boolean.getBoolean("actd.fullSize");

    private TestSize() {}

    /** Returns {@code full} with {@code -Dactd.fullSize=true}, and {@code small} otherwise. */
    public static <T> T of(T small, T full) {
        return FULL ? full : small;
    }
}
