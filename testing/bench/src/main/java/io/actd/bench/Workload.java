package io.actd.bench;

/** A kind of load for a server. */
interface Workload {
    String name();

    /** Runs the workload for about {@code seconds} and returns its results. */
    Sample run(ServerUnderTest target, int seconds) throws Exception;
}
