/** The part that runs in the server's class loader or process. It exchanges only types of the JDK with the test. */
@NullMarked
package io.actd.junit5.server;

import org.jspecify.annotations.NullMarked;
