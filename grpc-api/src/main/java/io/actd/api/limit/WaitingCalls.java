package io.actd.api.limit;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.http.javadsl.model.RemoteAddress;

/**
 * Tells a call that its client's connection has ended while the call waits for its answer. A connection tells that only to calls
 * that already stream an answer. Thread-safe.
 */
public final class WaitingCalls {
    private final Map<InetSocketAddress, Set<Runnable>> byClient = new ConcurrentHashMap<>();

    /** @return to be run when the connection has ended */
    public Runnable begin(InetSocketAddress client) {
        Set<Runnable> calls = ConcurrentHashMap.newKeySet();
        byClient.put(client, calls);
        return () -> {
            byClient.remove(client, calls);
            calls.forEach(Runnable::run);
        };
    }

    /**
     * Runs {@code left}, perhaps twice, if the client's connection ends.
     *
     * @return to be run when the call no longer needs to know
     */
    public Runnable whenLeft(RemoteAddress remote, Runnable left) {
        var address = remote.getAddress().orElse(null);
        if (address == null) return () -> {};
        var client = new InetSocketAddress(address, remote.getPort());
        var calls = byClient.get(client);
        if (calls == null) {
            left.run();
            return () -> {};
        }
        calls.add(left);
        if (byClient.get(client) != calls) left.run(); // ended meanwhile
        return () -> calls.remove(left);
    }
}
