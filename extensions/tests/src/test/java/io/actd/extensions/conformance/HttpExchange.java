package io.actd.extensions.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.actd.extensions.conformance.Exchange.Reply;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * An HTTP/1.1 request on its own Unix socket. A client cannot stall a member over TCP on loopback, where the kernel
 * accepts megabytes of a response.
 */
class HttpExchange implements Exchange {
    private final SocketChannel socket;
    final InputStream in;
    private final FutureTask<String> statusLine;

    /** @param target the method, a space, and the path with its query */
    HttpExchange(Path address, String target, Map<String, String> headers, byte[] body) {
        this(address, target + " HTTP/1.1\r\nContent-Length: " + body.length, headers, body, false);
    }

    /** @param upgrade whether the body belongs to the next protocol, and is sent only once the response has begun */
    HttpExchange(Path address, String start, Map<String, String> headers, byte[] body, boolean upgrade) {
        var head = new StringBuilder(start + "\r\nHost: 127.0.0.1\r\n");
        headers.forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
        try {
            socket = SocketChannel.open(UnixDomainSocketAddress.of(address));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        in = new BufferedInputStream(Channels.newInputStream(socket));
        statusLine = new FutureTask<>(this::line);
        Thread.startVirtualThread(statusLine);
        Thread.startVirtualThread(() -> {
            try {
                var out = Channels.newOutputStream(socket);
                out.write((head + "\r\n").getBytes(ISO_8859_1));
                if (upgrade) statusLine.get();
                new ByteArrayInputStream(body).transferTo(out);
            } catch (IOException | InterruptedException | ExecutionException closed) {
                // The reader gets the member's reason, or the end of the stream.
            }
        });
    }

    @Override
    public boolean hasResponded() {
        return statusLine.isDone();
    }

    @Override
    public Reply read(boolean endless) throws Exception {
        var reply = new FutureTask<>(() -> readRest(statusLine.get(), endless));
        Thread.startVirtualThread(reply);
        return reply.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    Reply readRest(String status, boolean endless) throws IOException {
        boolean ok = status.startsWith("HTTP/1.1 2");
        var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
        for (var line = line(); !line.isEmpty(); line = line()) {
            var parts = line.split(": ?", 2);
            headers.put(parts[0], parts[1]);
        }
        var text = new StringBuilder(headers.getOrDefault("Actd-Revision", "") + "\n");
        var length = headers.get("Content-Length");
        if (length != null) {
            return new Reply(ok, text + new String(in.readNBytes(Integer.parseInt(length)), ISO_8859_1));
        }
        while (true) {
            int size = Integer.parseInt(line(), 16);
            text.append(new String(in.readNBytes(size), ISO_8859_1));
            if (size == 0 || (endless && new Reply(true, text.toString()).isConclusive())) {
                return new Reply(ok, text.toString());
            }
            line();
        }
    }

    final String line() throws IOException {
        var line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) throw new EOFException();
            line.append((char) next);
        }
        return line.toString().strip();
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
