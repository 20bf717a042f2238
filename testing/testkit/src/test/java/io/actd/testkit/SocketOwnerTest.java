package io.actd.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SocketOwnerTest {
    private static void assertFindsOnlyThisJvm(BiFunction<Socket, Collection<Long>, Optional<Long>> owner)
            throws IOException {
        long self = ProcessHandle.current().pid();
        long parent = ProcessHandle.current().parent().orElseThrow().pid();
        try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var client = new Socket(server.getInetAddress(), server.getLocalPort());
                var accepted = server.accept()) {
            assertEquals(Optional.of(self), owner.apply(accepted, List.of(parent, self)), client::toString);
            assertEquals(Optional.empty(), owner.apply(accepted, List.of(parent)));
        }
    }

    @Test
    void ownConnection_belongsToThisJvm() throws IOException {
        assertFindsOnlyThisJvm(SocketOwner::of);
    }

    @Test
    @Tag("slow")
    void ownConnectionWithLsof_belongsToThisJvm() throws IOException {
        Programs.require("lsof");
        assertFindsOnlyThisJvm(SocketOwner::fromLsof);
    }
}
