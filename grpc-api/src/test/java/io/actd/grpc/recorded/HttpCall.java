package io.actd.grpc.recorded;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An HTTP/1.1 request on its own connection, sent exactly as given. */
final class HttpCall implements LineResponse {
    private static final String CHUNKED = "transfer-encoding";

    /** @param headers by their names in lower case */
    record Head(int status, Map<String, String> headers) {}

    private final Socket socket;
    private final CompletableFuture<Head> head = new CompletableFuture<>();
    private final LinkedBlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private final CompletableFuture<String> whole = new CompletableFuture<>();
    private int lineStart;

    HttpCall(Socket socket, String method, String path, Map<String, String> headers, byte[] content)
            throws IOException {
        this.socket = socket;
        var request =
                new StringBuilder(method + " " + path + " HTTP/1.1\r\nHost: 127.0.0.1:" + socket.getPort() + "\r\n");
        headers.forEach((name, value) -> request.append(name + ": " + value + "\r\n"));
        boolean inChunks = headers.containsKey("Transfer-Encoding");
        if (!inChunks && !method.equals("GET")) request.append("Content-Length: " + content.length + "\r\n");
        if (inChunks) request.append("\r\n").append(Integer.toHexString(content.length));
        var sent = new ByteArrayOutputStream();
        sent.write(request.append("\r\n").toString().getBytes(StandardCharsets.UTF_8));
        sent.write(content);
        if (inChunks) sent.write("\r\n0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        socket.getOutputStream().write(sent.toByteArray());
        Thread.ofVirtual().start(() -> read(method.equals("HEAD")));
    }

    private void read(boolean headOnly) {
        try {
            var in = new BufferedInputStream(socket.getInputStream());
            int status = Integer.parseInt(line(in).split(" ")[1]);
            var headers = new TreeMap<String, String>();
            for (var line = line(in); !line.isEmpty(); line = line(in)) {
                var parts = line.split(": *", 2);
                headers.put(parts[0].toLowerCase(java.util.Locale.ROOT), parts[1]);
            }
            head.complete(new Head(status, headers));
            if (headOnly) whole.complete("");
            else if (headers.containsKey(CHUNKED)) chunks(in);
            else take(in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0"))));
            var text = body.toString(StandardCharsets.UTF_8);
            if (lineStart < text.length()) lines.add(text.substring(lineStart)); // the last line may lack a newline
            lines.add("");
            whole.complete(text);
        } catch (IOException | RuntimeException e) {
            head.completeExceptionally(e);
            whole.completeExceptionally(e);
        }
    }

    private void chunks(InputStream in) throws IOException {
        for (int size = size(in); size > 0; size = size(in)) {
            take(in.readNBytes(size));
            line(in);
        }
        while (!line(in).isEmpty()) {} // trailers
    }

    private static int size(InputStream in) throws IOException {
        return Integer.parseInt(line(in).trim(), 16);
    }

    private void take(byte[] bytes) {
        for (byte b : bytes) {
            body.write(b);
            if (b != '\n') continue;
            lines.add(new String(body.toByteArray(), lineStart, body.size() - 1 - lineStart, StandardCharsets.UTF_8));
            lineStart = body.size();
        }
    }

    private static String line(InputStream in) throws IOException {
        var line = new ByteArrayOutputStream();
        for (int b = in.read(); b != '\n'; b = in.read()) {
            if (b < 0) throw new EOFException("the server closed the connection");
            if (b != '\r') line.write(b);
        }
        return line.toString(StandardCharsets.UTF_8);
    }

    Head head() throws Exception {
        return head.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    String body() throws Exception {
        return whole.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public @Nullable String next() throws Exception {
        return lines.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public boolean isQuiet() throws InterruptedException {
        return lines.poll(400, TimeUnit.MILLISECONDS) == null && !whole.isDone();
    }

    @Override
    public boolean awaitEnd() throws Exception {
        whole.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        var next = lines.peek();
        return next == null || next.isEmpty();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
