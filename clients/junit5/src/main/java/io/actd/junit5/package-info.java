/**
 * A real store inside a test's own JVM: {@link io.actd.junit5.ActdTest}.
 *
 * <p>The server runs in its own class loader and shares only the JDK with the test. {@code ServerLauncher} loads it;
 * the classes of {@code io.actd.junit5.server} run inside that class loader.
 */
@NullMarked
package io.actd.junit5;

import org.jspecify.annotations.NullMarked;
