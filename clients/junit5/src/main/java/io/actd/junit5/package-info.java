/**
 * A real store for a test: {@link io.actd.junit5.ActdTest}.
 *
 * <p>The server runs in its own class loader and shares only the JDK with the test. {@code ServerLauncher} loads it;
 * the classes of {@code io.actd.junit5.server} run inside that class loader. {@code ActdProcess} runs the same classes
 * in a separate JVM.
 *
 * <p>{@link io.actd.junit5.TestConductor} runs the JVMs of the application. Each process is an {@code ExternalMember}
 * of {@code actd-testkit}, and each link belongs to its {@code Network}. The fault tests of actd use the same two
 * classes.
 */
@NullMarked
package io.actd.junit5;

import org.jspecify.annotations.NullMarked;
