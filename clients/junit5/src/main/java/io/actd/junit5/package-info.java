/**
 * A real store for a test: {@link io.actd.junit5.ActdTest}.
 *
 * <p>The server runs in its own class loader and shares only the JDK with the test. {@code ServerLauncher} loads it;
 * the classes of {@code io.actd.junit5.server} run inside that class loader. {@code ActdProcess} runs the same classes
 * in a separate JVM.
 */
@NullMarked
package io.actd.junit5;

import org.jspecify.annotations.NullMarked;
