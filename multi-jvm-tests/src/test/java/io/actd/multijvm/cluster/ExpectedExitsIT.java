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

    private final ExpectedExits exits = new ExpectedExits();

    @Test
    void exitBeforeInjectedFault_failsTheTest() {
        ServerProcess server = servers.start();
        server.kill9();
        String output = assertThrows(AssertionError.class, () -> exits.expectExit(server))
                .getMessage();
        assertTrue(output.startsWith("default exited with status 137 before the test stopped it:\n{"), output);
        assertThrows(AssertionError.class, () -> exits.expectRunning(server));
    }

    @Test
    void exitAfterRestart_isUnexpectedAgain() {
        ServerProcess server = servers.start();
        exits.expectExit(server);
        exits.assertExitStatus(
                server, server.terminate(), server.config().target().terminatedStatus());
        assertEquals(Optional.empty(), exits.unexpected(server));
        exits.expectRunning(server);
        server.restart();
        exits.expectExit(server);
        assertThrows(
                AssertionError.class,
                () -> exits.assertExitStatus(
                        server, server.kill9(), server.config().target().terminatedStatus()));
        server.relaunch();
        exits.expectRunning(server);
        server.kill9();
        assertTrue(exits.unexpected(server).isPresent());
    }
}
