package io.actd.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PortsTest {
    /** A second copy of the class shares nothing with the first but the host, like the one in another JVM. */
    @Test
    void twoJvms_neverGetSamePort() throws Exception {
        var classes = Ports.class.getProtectionDomain().getCodeSource().getLocation();
        try (var loader = new URLClassLoader(new URL[] {classes}, ClassLoader.getPlatformClassLoader())) {
            var other = loader.loadClass(Ports.class.getName()).getMethod("free", int.class);
            var ports =
                    IntStream.concat(Arrays.stream(Ports.free(500)), Arrays.stream((int[]) other.invoke(null, 500)));
            assertEquals(1000, ports.distinct().count());
        }
    }
}
