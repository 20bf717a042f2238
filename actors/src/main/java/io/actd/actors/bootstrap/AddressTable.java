package io.actd.actors.bootstrap;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The addresses at which other processes may run, and the outcome of the latest request to each. An address is
 * <i>configured</i> if it comes from the flags or the membership, and <i>learned</i> if another process has named it.
 * Iterates in a fixed order.
 */
final class AddressTable {
    /** Any process that reaches the peer port can name addresses, so their number and length are limited. */
    private static final int MAX_LEARNED = 256;

    private static final Duration RETENTION = Duration.ofMinutes(1);

    private static final class Entry {
        boolean configured;

        /** When another process has last named it; null if none has. */
        @Nullable
        Long learnedNanos;

        boolean inFlight;

        /** Null unless the latest request has succeeded. */
        @Nullable
        ClusterInfoResponse response;

        /** Null unless the latest request has failed. */
        @Nullable
        String error;
    }

    private final Map<String, Entry> entries = new TreeMap<>();

    /** Replaces the configured addresses, and drops the learned ones that nobody has named for a while. */
    void update(Set<String> addresses, long nowNanos) {
        addresses.forEach(address -> entries.computeIfAbsent(address, absent -> new Entry()));
        entries.forEach((address, entry) -> entry.configured = addresses.contains(address));
        entries.values()
                .removeIf(entry -> !entry.configured
                        && !entry.inFlight
                        && (entry.learnedNanos == null || nowNanos - entry.learnedNanos > RETENTION.toNanos()));
    }

    /** Adds the peer URLs of one process as far as the limits allow, and returns those that the table now has. */
    List<String> learn(List<String> urls, long nowNanos) {
        var learned = new ArrayList<String>();
        for (var url : Iterables.limit(urls, StartContext.MAX_URLS)) {
            if (!entries.containsKey(url) && (!StartContext.isUrl(url) || !makeRoom())) continue;
            entries.computeIfAbsent(url, absent -> new Entry()).learnedNanos = nowNanos;
            learned.add(url);
        }
        return learned;
    }

    /** If the table is full, drops a learned address that does not respond. Returns false if there is none. */
    private boolean makeRoom() {
        if (select(entry -> !entry.configured).size() < MAX_LEARNED) return true;
        var silent = select(entry -> !entry.configured && !entry.inFlight && entry.error != null);
        return !silent.isEmpty() && entries.remove(silent.getFirst()) != null;
    }

    List<String> all() {
        return List.copyOf(entries.keySet());
    }

    boolean isConfigured(String address) {
        var entry = entries.get(address);
        return entry != null && entry.configured;
    }

    /** Returns whether each address has responded or failed at least once. */
    boolean allHaveOutcomes() {
        return select(entry -> entry.response == null && entry.error == null).isEmpty();
    }

    /** Returns whether the first request to some learned address has no outcome yet. */
    boolean isAwaitingLearned() {
        return !select(entry -> !entry.configured && entry.inFlight && entry.response == null && entry.error == null)
                .isEmpty();
    }

    /**
     * Marks a request to this address as in flight. Returns false instead if one already is, or if the address is
     * unknown.
     */
    boolean beginRequest(String address) {
        var entry = entries.get(address);
        if (entry == null || entry.inFlight) return false;
        entry.inFlight = true;
        return true;
    }

    /** Records the outcome of a request, which is either a response or an error. */
    void endRequest(String address, @Nullable ClusterInfoResponse response, @Nullable String error) {
        var entry = Objects.requireNonNull(entries.get(address));
        entry.inFlight = false;
        entry.response = response;
        entry.error = error;
    }

    /** Returns the latest response from each address that still responds. */
    Map<String, ClusterInfoResponse> responses() {
        var responses = new TreeMap<String, ClusterInfoResponse>();
        entries.forEach((address, entry) -> {
            if (entry.response != null) responses.put(address, entry.response);
        });
        return responses;
    }

    /** Returns a text {@code URL: error} for each of the selected addresses whose latest request has failed. */
    List<String> errors(Predicate<String> selected) {
        return entries.entrySet().stream()
                .filter(entry -> entry.getValue().error != null && selected.test(entry.getKey()))
                .map(entry -> entry.getKey() + ": " + entry.getValue().error)
                .toList();
    }

    private List<String> select(Predicate<Entry> condition) {
        return List.copyOf(Maps.filterValues(entries, condition::test).keySet());
    }
}
