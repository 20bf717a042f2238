package io.actd.persistence.mvcc;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import java.util.Random;

/** Environments for tests of the store. */
public final class TestEnvironment {
    private TestEnvironment() {}

    public static Environment of(Failpoints failpoints) {
        return of(failpoints, Clock.system());
    }

    public static Environment of(Failpoints failpoints, Clock clock) {
        return new Environment(clock, new SystemDisk(), new Random(1), failpoints);
    }

    /** Returns a copy whose stores cache this many bytes of records. */
    public static Environment withCache(Environment base, long bytes) {
        return new Environment(
                base.clock(),
                base.disk(),
                base.random(),
                base.failpoints(),
                base.memory().withLimit(MvccStore.CACHE, bytes));
    }
}
