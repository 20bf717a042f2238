package io.actd.bench;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** etcd's Go client in a child process. {@code kubernetes-load/commands.go} describes the protocol. */
final class GoClient implements ClientUnderTest {
    private static final Watcher IGNORE = new Watcher(value -> {}, reason -> {});

    private record Command(CompletableFuture<String> result, Watcher watcher) {}

    private final List<String> urls;
    private final Process process;
    private final PrintWriter input;
    private final AtomicLong lastId = new AtomicLong();
    private final Map<String, Command> commands = new ConcurrentHashMap<>();

    /** The client knows only the first URL until its streams are open. */
    GoClient(List<String> urls) throws IOException {
        this.urls = urls;
        process = new ProcessBuilder(
                        KubernetesBenchmark.GENERATOR.toString(),
                        "-workload=commands",
                        "-endpoints=" + urls.getFirst(),
                        "-seconds=" + DEADLINE.toSeconds())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        input = new PrintWriter(process.outputWriter(), true);
        Thread.ofPlatform().daemon().start(() -> process.inputReader().lines().forEach(this::onLine));
    }

    private void onLine(String line) {
        var words = line.split(" ", 3);
        var command = Objects.requireNonNull(commands.get(words[0]), line);
        switch (words[1]) {
            case "ok" -> command.result.complete(words[2]);
            case "failed" -> command.result.completeExceptionally(new IOException(words[2]));
            case "event" -> command.watcher.onValue().accept(words[2]);
            case "ended" -> command.watcher.onEnd().accept(words[2]);
            default -> throw new IllegalArgumentException(line);
        }
    }

    private String execute(Watcher watcher, String... words) throws Exception {
        var id = String.valueOf(lastId.incrementAndGet());
        var result = new CompletableFuture<String>();
        commands.put(id, new Command(result, watcher));
        input.println(id + " " + String.join(" ", words));
        return result.get(2 * DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void put(String key, String value) throws Exception {
        execute(IGNORE, "put", key, value);
    }

    @Override
    public String get(String key) throws Exception {
        return execute(IGNORE, "get", key);
    }

    @Override
    public boolean watch(String key, boolean requireLeader, Watcher watcher) throws Exception {
        execute(watcher, requireLeader ? "watch-with-leader" : "watch", key);
        return true;
    }

    @Override
    public void lock(String name, Consumer<String> onLoss) throws Exception {
        execute(new Watcher(value -> {}, onLoss), "lock", name, String.valueOf(LEASE_TTL.toSeconds()));
    }

    @Override
    public void onStreamsOpened() throws Exception {
        execute(IGNORE, "endpoints", String.join(" ", urls));
    }

    /** Skips the reconnection backoff, which would only delay the check of the watches. */
    @Override
    public void onRecovery() throws Exception {
        execute(IGNORE, "reconnect");
    }

    @Override
    public void close() {
        input.close();
        process.onExit().join();
    }
}
