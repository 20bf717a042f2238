package io.actd.testkit;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** Finds the process at the other end of a loopback connection, with the socket table of Linux. */
public final class SocketOwner {
    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"));
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int INODE = 9;

    private SocketOwner() {}

    /** Returns the process that has opened the connection which this socket has accepted. */
    public static <T> Optional<T> of(Socket accepted, Collection<T> processes, ToLongFunction<T> pid) {
        return inode(accepted.getPort(), accepted.getLocalPort()).flatMap(inode -> processes.stream()
                .filter(process -> holds(pid.applyAsLong(process), "socket:[" + inode + "]"))
                .findFirst());
    }

    /**
     * A table can have thousands of lines. If this is slow, handshakes time out, and their retries make it slower
     * still.
     */
    private static Optional<String> inode(int localPort, int remotePort) {
        var local = hex(localPort);
        var remote = hex(remotePort);
        for (Path table : TABLES) {
            try (var lines = Files.lines(table)) {
                var inode = lines.filter(line -> line.contains(local))
                        .map(line -> line.trim().split("\\s+"))
                        .filter(fields -> fields[LOCAL].endsWith(local) && fields[REMOTE].endsWith(remote))
                        .map(fields -> fields[INODE])
                        .findFirst();
                if (inode.isPresent()) return inode;
            } catch (IOException noSuchTable) {
                // a kernel without IPv6
            }
        }
        return Optional.empty();
    }

    private static String hex(int port) {
        return ":%04X".formatted(port);
    }

    private static boolean holds(long pid, String socket) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            for (Path file : files) {
                if (isLinkTo(file, socket)) return true;
            }
        } catch (IOException processIsGone) {
            return false;
        }
        return false;
    }

    private static boolean isLinkTo(Path file, String socket) {
        try {
            return Files.readSymbolicLink(file).toString().equals(socket);
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }
}
