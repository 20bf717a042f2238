package io.actd.node.server;

import io.actd.extensions.api.Url;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;

/** Checks that ports can be bound, so that a start fails before it touches the data directory. */
final class PortCheck {
    private PortCheck() {}

    /**
     * Checks that the TCP ports are free, by binding and closing each one.
     *
     * @param flag the name of the flag that has these URLs
     * @throws StartupException naming the first address that cannot be bound
     */
    static void check(String flag, List<Url> urls) throws StartupException {
        for (var url : urls) {
            if (url.unix() || url.portNumber() == 0) continue;
            try (var socket = new ServerSocket()) {
                socket.setReuseAddress(true);
                socket.bind(new InetSocketAddress(url.host(), url.portNumber()));
            } catch (IOException | IllegalArgumentException e) {
                throw new StartupException(
                        "listen tcp " + url.host() + ":" + url.port() + ": bind: " + reason(e, flag), e);
            }
        }
    }

    static InetSocketAddress freeOnLoopback() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort());
        }
    }

    private static String reason(Exception failure, String flag) {
        var message = String.valueOf(failure.getMessage());
        return message.contains("in use")
                ? "address already in use; stop the process that uses this port, or change --" + flag
                : message;
    }
}
