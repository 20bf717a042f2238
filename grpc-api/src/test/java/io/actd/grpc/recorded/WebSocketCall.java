package io.actd.grpc.recorded;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A web socket: each text frame is a line. */
final class WebSocketCall implements LineResponse, WebSocket.Listener {
    private final HttpClient client = HttpClient.newHttpClient();
    private final WebSocket socket;
    private final LinkedBlockingQueue<String> frames = new LinkedBlockingQueue<>();
    private final CompletableFuture<Integer> closed = new CompletableFuture<>();
    private final StringBuilder partial = new StringBuilder();

    WebSocketCall(int port, String path) {
        this.socket = client.newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + port + path), this)
                .join();
    }

    void send(String text) {
        socket.sendText(text, true).join();
    }

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
        partial.append(data);
        if (last) {
            frames.add(partial.toString());
            partial.setLength(0);
        }
        from.request(1);
        return null;
    }

    @Override
    public @Nullable CompletionStage<?> onClose(WebSocket from, int status, String reason) {
        closed.complete(status);
        return null;
    }

    @Override
    public @Nullable String next() throws InterruptedException {
        return frames.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public boolean isQuiet() throws InterruptedException {
        return frames.poll(400, TimeUnit.MILLISECONDS) == null && !closed.isDone();
    }

    @Override
    public boolean awaitEnd() throws Exception {
        closed.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return frames.isEmpty();
    }

    @Override
    public void close() {
        socket.abort();
        client.shutdownNow();
    }
}
