package io.actd.bench;

import io.actd.client.Change;
import io.actd.client.KeyValue;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.WatchListener;
import io.actd.client.recipes.InterProcessMutex;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** actd's own client. */
record StoreClient(Store store) implements ClientUnderTest {
    private static final int MAX_ATTEMPTS = 100;

    /** A {@link Store} chooses its member at random, so this creates them until one connects to the first URL. */
    static StoreClient connect(List<String> urls) throws IOException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            var before = connectionsTo(urls.getFirst());
            var store = Store.connect(Settings.of(urls.toArray(String[]::new)).withTimeout(DEADLINE));
            store.get("probe");
            if (!before.containsAll(connectionsTo(urls.getFirst()))) return new StoreClient(store);
            store.close();
        }
        throw new IOException("no Store connects to " + urls.getFirst());
    }

    private static List<String> connectionsTo(String url) throws IOException {
        var sockets = Commands.run(
                "ss",
                "-Htn",
                "state",
                "established",
                "dport",
                "=",
                URI.create(url).getPort());
        return Pattern.compile(":\\d+ ")
                .matcher(sockets)
                .results()
                .map(MatchResult::group)
                .toList();
    }

    @Override
    public void put(String key, String value) {
        store.put(key, value);
    }

    @Override
    public String get(String key) {
        return store.get(key).map(KeyValue::asString).orElse("");
    }

    @Override
    public boolean watch(String key, boolean requireLeader, Watcher watcher) {
        if (requireLeader) return false;
        store.watch(key, new WatchListener() {
            @Override
            public void onChange(Change change) {
                watcher.onValue().accept(change.keyValue().asString());
            }

            /** A resync would hide that the member has ended the watch as compacted. */
            @Override
            public boolean acceptsResync() {
                return false;
            }

            @Override
            public void onError(StoreException cause) {
                watcher.onEnd().accept(Calls.describe(cause));
            }
        });
        return true;
    }

    @Override
    public void lock(String name, Consumer<String> onLoss) throws InterruptedException {
        var session = store.session(LEASE_TTL);
        session.lost().thenRun(() -> onLoss.accept("the session is lost"));
        new InterProcessMutex(store, session, name).acquire();
    }

    @Override
    public void close() {
        store.close();
    }
}
