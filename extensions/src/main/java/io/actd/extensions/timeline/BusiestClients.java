package io.actd.extensions.timeline;

import io.actd.requests.scheduler.Client;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The counters of a bounded number of clients, among which are the busiest. This is Space-Saving (Metwally, Agrawal and
 * El Abbadi, 2005), but it evicts half of the clients at a time, so that counting needs no order. Thread-safe; only a
 * new client takes a lock. What is added to a client during its eviction may be lost.
 */
final class BusiestClients {
    static final int CAPACITY = 256;

    /** @param earlierCost the most that the client can have cost before it got this entry */
    private record Entry(ClientCounters counters, long earlierCost) {}

    private final Map<Client, Entry> entries = new ConcurrentHashMap<>();

    // Guarded by this.
    private final ClientCounters evicted = new ClientCounters();
    private long maxEvictedCost;

    ClientCounters of(Client client) {
        var entry = entries.get(client);
        return (entry != null ? entry : add(client)).counters;
    }

    private synchronized Entry add(Client client) {
        if (entries.size() >= CAPACITY) evictHalf();
        return entries.computeIfAbsent(client, absent -> new Entry(new ClientCounters(), maxEvictedCost));
    }

    private void evictHalf() {
        record Ranked(Client client, ClientCounters counters, long cost) {}
        var all = new ArrayList<Ranked>(CAPACITY);
        entries.forEach((client, entry) ->
                all.add(new Ranked(client, entry.counters, entry.earlierCost + entry.counters.cost())));
        all.sort(Comparator.comparingLong(Ranked::cost));
        for (var least : all.subList(0, CAPACITY / 2)) {
            entries.remove(least.client);
            evicted.add(least.counters);
            maxEvictedCost = least.cost;
        }
    }

    synchronized void addTo(Map<Client, ClientCounters> sums, ClientCounters others) {
        entries.forEach((client, entry) ->
                sums.computeIfAbsent(client, absent -> new ClientCounters()).add(entry.counters));
        others.add(evicted);
    }
}
