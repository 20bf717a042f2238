package io.actd.multijvm.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@link ExpectedExits}, on which fault tests rely to distinguish killed members from crashed ones. */
@Tag("soak")
class ExpectedExitsIT {
    @RegisterExtension
    final Servers servers = new Servers();

    private final ExpectedExits ends = new ExpectedExits();

    @Test
    void deadBeforeItWasToEnd_isNoFaultThatWasInjected() {
        ServerProcess server = servers.start();
        server.kill9();
        String told =
                assertThrows(AssertionError.class, () -> ends.mayCome(server)).getMessage();
        assertTrue(told.startsWith("default exited with status 137 before the test stopped it:\n{"), told);
        assertThrows(AssertionError.class, () -> ends.mayNotCome(server));
    }

    @Test
    void endedAsItWasTold_mayStartAgain_andNotEndByItself() {
        ServerProcess server = servers.start();
        ends.mayCome(server);
        ends.came(server, server.terminate(), ExpectedExits.TERMINATED);
        assertEquals(Optional.empty(), ends.unexpected(server));
        ends.mayNotCome(server);
        server.restart();
        ends.mayCome(server);
        assertThrows(AssertionError.class, () -> ends.came(server, server.kill9(), ExpectedExits.TERMINATED));
        server.relaunch();
        ends.mayNotCome(server);
        server.kill9();
        assertTrue(ends.unexpected(server).isPresent());
    }
}
