package io.actd.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Finds the process at the other end of a loopback connection, with the socket table of Linux, or elsewhere with
 * {@code lsof}.
 */
final class SocketOwner {
    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"));
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int INODE = 9;

    /** A reader of a table misses lines if other sockets close meanwhile. */
    private static final int TABLE_READS = 3;

    private static final boolean HAS_TABLES = TABLES.stream().anyMatch(Files::exists);

    /** macOS has it in a directory that is not on every PATH. */
    private static final String LSOF = Files.isExecutable(Path.of("/usr/sbin/lsof")) ? "/usr/sbin/lsof" : "lsof";

    private SocketOwner() {}

    /** Returns the one of these processes that has opened the connection which this socket has accepted. */
    static Optional<Long> of(Socket accepted, Collection<Long> pids) {
        if (pids.isEmpty()) return Optional.empty();
        return HAS_TABLES ? fromTables(accepted, pids) : fromLsof(accepted, pids);
    }

    private static Optional<Long> fromTables(Socket accepted, Collection<Long> pids) {
        for (int i = 0; i < TABLE_READS; i++) {
            var socket = inode(accepted.getPort(), accepted.getLocalPort()).map(inode -> "socket:[" + inode + "]");
            if (socket.isEmpty()) continue;
            return pids.stream().filter(pid -> holds(pid, socket.get())).findFirst();
        }
        return Optional.empty();
    }

    /** The output has a line {@code pPID} for each process, and then {@code nLOCAL->REMOTE} for each of its sockets. */
    static Optional<Long> fromLsof(Socket accepted, Collection<Long> pids) {
        var processes = pids.stream().map(String::valueOf).collect(Collectors.joining(","));
        var command = new ProcessBuilder(LSOF, "-nPw", "-Fpn", "-a", "-p", processes, "-iTCP:" + accepted.getPort());
        try (var output = command.redirectErrorStream(true).start().inputReader()) {
            Optional<Long> process = Optional.empty();
            for (var line : output.lines().toList()) {
                if (line.matches("p\\d+")) process = Optional.of(Long.parseLong(line.substring(1)));
                if (line.matches("n.*:" + accepted.getPort() + "->.*:" + accepted.getLocalPort())) return process;
            }
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("links between processes need the program lsof on this platform", e);
        }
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
        } catch (IOException | DirectoryIteratorException processIsGone) {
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
