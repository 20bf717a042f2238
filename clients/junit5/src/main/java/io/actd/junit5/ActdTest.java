package io.actd.junit5;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Gives a test class its own real store, at revision 1 and without keys, leases or users. Methods and constructors can
 * have parameters of the types {@link ActdCluster} and {@link io.actd.client.Store}. Nested classes share the store of
 * their enclosing class.
 *
 * <p>After each test the cluster is {@linkplain ActdCluster#heal healed}, and keeps its data. If the test has changed
 * the membership, the alarms or whether authentication is enabled, an empty cluster with the same URLs replaces it.
 *
 * <pre>{@code
 * @ActdTest(members = 3)
 * class OrdersTest {
 *     @Test
 *     void leaderKilled_ordersSurvive(ActdCluster cluster, Store store) {
 *         store.put("order/1", "open");
 *         cluster.leader().kill();
 *         assertEquals("open", store.get("order/1").orElseThrow().asString());
 *     }
 * }
 * }</pre>
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(ActdExtension.class)
@Execution(ExecutionMode.SAME_THREAD)
public @interface ActdTest {
    /** The number of members: 1, or 3 for tests in which members fail. */
    int members() default 1;

    /**
     * Whether each member runs in a JVM of its own, with a heap of at most 1 GiB. {@link ActdMember#kill} then sends
     * SIGKILL, and {@link ActdMember#pause} SIGSTOP. The processes end with the test's JVM, even if that is killed.
     *
     * <p>The class fails with the end of a member's log if that member exits during its start, or does not serve
     * clients within 180 seconds. It always fails on Windows, which lacks these signals.
     */
    boolean processes() default false;
}
