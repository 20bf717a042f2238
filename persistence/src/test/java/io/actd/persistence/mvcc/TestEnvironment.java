package io.actd.persistence.mvcc;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import java.lang.reflect.Proxy;
import java.util.Random;

/** An environment whose disk fails on any use, because the store must access files only through its backend. */
public final class TestEnvironment {
    private TestEnvironment() {}

    static Environment of(Failpoints failpoints) {
        return of(failpoints, Clock.system());
    }

    static Environment of(Failpoints failpoints, Clock clock) {
        var noDisk = (Disk) Proxy.newProxyInstance(
                TestEnvironment.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    throw new AssertionError("the store used the disk: " + method);
                });
        return new Environment(clock, noDisk, new Random(1), failpoints);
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
