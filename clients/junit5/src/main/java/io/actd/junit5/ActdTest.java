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
 * have parameters of the types {@link ActdCluster}, {@link io.actd.client.Store} and {@link TestConductor}. Nested
 * classes share the store of their enclosing class.
 *
 * <p>After each test the cluster is {@linkplain ActdCluster#heal healed}, and keeps its data. If the test has changed
 * the membership, the alarms or whether authentication is enabled, an empty cluster with the same URLs replaces it. The
 * failure of a test gets the logs of all its processes as a suppressed exception.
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
    /**
     * The number of members: 1, or 3 for tests in which members fail. With 0, the test has only the store that its
     * application {@linkplain Application#withEmbeddedStore embeds}.
     */
    int members() default 1;

    /**
     * Whether each member runs in a JVM of its own, with a heap of at most 1 GiB. {@link ActdMember#kill} then sends
     * SIGKILL, and {@link ActdMember#pause} SIGSTOP. The processes end with the test's JVM, even if that is killed.
     *
     * <p>The class fails with the end of a member's log if that member exits during its start, or does not serve
     * clients within 180 seconds. It always fails on Windows, which lacks these signals.
     */
    boolean processes() default false;

    /**
     * Further flags of all members, such as {@code "--quota-backend-bytes=1048576"}. The class fails if a flag is
     * invalid, or sets the name, the directories, the URLs or the certificate of a member.
     */
    String[] flags() default {};

    /**
     * Whether clients and members use mutual TLS, with a {@linkplain ActdCluster#tls certificate} that is created for
     * the class. The test's clients and the nodes of a {@link TestConductor} get it too.
     */
    boolean tls() default false;
}
