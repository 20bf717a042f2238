package io.actd.testkit.fault;

import java.time.Duration;

/** What a {@link Scenario} waits for. The scenario fails if the condition does not come true. */
public sealed interface Condition {
    /** The cluster acknowledges this many writes that begin from now on. */
    record Writes(int count) implements Condition {}

    /** This time passes, and the cluster acknowledges no write that began in it. */
    record NoWrites(Duration time) implements Condition {}

    /** This time passes. It makes a fault last, and must not be used to wait for a result. */
    record Elapsed(Duration time) implements Condition {}

    /** A member without a fault is the leader. */
    record HealthyLeader() implements Condition {}

    /** There has been no election since the first fault of the scenario. */
    record SameTerm() implements Condition {}
}
