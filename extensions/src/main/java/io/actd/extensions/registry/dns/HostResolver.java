package io.actd.extensions.registry.dns;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.extensions.registry.dns.Zone.RecordSet;
import io.actd.persistence.environment.Clock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedResolver;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Resolver;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.lookup.LookupResult;
import org.xbill.DNS.lookup.LookupSession;
import org.xbill.DNS.lookup.NoSuchDomainException;
import org.xbill.DNS.lookup.NoSuchRRSetException;

/**
 * Finds the addresses of host names outside the zone, in the hosts file and through recursive resolvers, because stub
 * resolvers and forwarders do not follow an alias. Never blocks. Thread-safe.
 *
 * <p>Queries for one name share a lookup. So a lookup that comes back to this member as a query starts no further one.
 */
final class HostResolver {
    static final int MAX_LOOKUPS = 128;
    static final int MAX_WAITING_QUERIES = 1024;
    static final int MAX_ADDRESSES = 32;

    private static final int MAX_CACHE_BYTES = 2 << 20;

    // Estimates of the heap.
    private static final int ENTRY_BYTES = 500;
    private static final int ADDRESS_BYTES = 64;

    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);
    private static final long MIN_TTL_SECONDS = 1;
    private static final long MAX_TTL_SECONDS = 30;
    private static final long NEGATIVE_TTL_SECONDS = 5;

    /** How long expired addresses are served while no new ones can be had (RFC 8767). */
    private static final long MAX_STALE_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final RecordSet NONE = new RecordSet(0, List.of());

    private record Question(Name name, int type) {}

    /** @param refreshNanos the earliest time of the next lookup, which is after the expiry if the last one failed */
    private record Entry(List<ByteString> addresses, long expiryNanos, long refreshNanos) {}

    /**
     * Turns an error code into a failure, so that the next resolver is asked. The first may be this member, which
     * refuses.
     */
    private static final class Recursor extends SimpleResolver {
        Recursor(InetSocketAddress address) {
            super(address);
            setTimeout(ATTEMPT_TIMEOUT);
        }

        @Override
        public CompletionStage<Message> sendAsync(Message query, Executor executor) {
            return super.sendAsync(query, executor).thenCompose(response -> switch (response.getRcode()) {
                case Rcode.NOERROR, Rcode.NXDOMAIN -> completedFuture(response);
                default -> CompletableFuture.failedFuture(new IOException(Rcode.string(response.getRcode())));
            });
        }
    }

    private final Executor executor;
    private final Cache<Question, Entry> cache = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(MAX_CACHE_BYTES)
            .<Question, Entry>weigher((question, entry) ->
                    ENTRY_BYTES + ADDRESS_BYTES * entry.addresses().size())
            .build();

    /**
     * The running lookups. Each future completes with its result, or empty when queries should no longer wait. Guarded
     * by this.
     */
    private final Map<Question, CompletableFuture<Optional<Entry>>> lookups = new HashMap<>();

    private final Semaphore waitingQueries = new Semaphore(MAX_WAITING_QUERIES);
    private final @Nullable LookupSession session;
    private final Duration maxWait;
    private final Clock clock;
    private final RateLimitedLogger warnings;

    /**
     * Creates a resolver with an empty cache.
     *
     * @param recursors if there are none, no name has an address
     * @param maxWait from the start of a lookup until its queries are answered without it
     * @param executor reads the hosts file, and handles the responses of the recursors
     */
    HostResolver(List<InetSocketAddress> recursors, Duration maxWait, Executor executor, Clock clock) {
        this.executor = executor;
        this.session = recursors.isEmpty() ? null : session(recursors, executor);
        this.maxWait = maxWait;
        this.clock = clock;
        this.warnings = new RateLimitedLogger(LoggerFactory.getLogger(HostResolver.class), clock);
    }

    /** Creates a session without dnsjava's caches, which are not bounded in bytes. */
    private static LookupSession session(List<InetSocketAddress> recursors, Executor executor) {
        var resolvers = recursors.stream().<Resolver>map(Recursor::new).toList();
        var failover = new ExtendedResolver(resolvers);
        failover.setTimeout(LOOKUP_TIMEOUT);
        return LookupSession.builder()
                .resolver(failover)
                .defaultHostsFileParser()
                .executor(executor)
                .build();
    }

    /**
     * Completes with the A or AAAA records of a name, and never fails. At a limit, these are the known ones or none.
     */
    CompletableFuture<RecordSet> resolve(Name name, int type) {
        var question = new Question(name, type);
        var lookup = refresh(question, MAX_LOOKUPS);
        if (lookup == null || !waitingQueries.tryAcquire()) return completedFuture(known(question));
        return lookup.thenApply(result -> {
            waitingQueries.release();
            // A full cache may not have admitted the result.
            return result.map(this::records).orElseGet(() -> known(question));
        });
    }

    /**
     * Returns the known records, and refreshes them for later calls. Leaves half of the lookups to {@link #resolve}.
     */
    RecordSet cached(Name name, int type) {
        var question = new Question(name, type);
        refresh(question, MAX_LOOKUPS / 2);
        return known(question);
    }

    private RecordSet known(Question question) {
        var entry = cache.getIfPresent(question);
        return entry == null ? NONE : records(entry);
    }

    private RecordSet records(Entry entry) {
        long leftNanos = entry.expiryNanos() - clock.nanoTime();
        if (leftNanos < -MAX_STALE_NANOS) return NONE;
        return new RecordSet(Math.max(0, TimeUnit.NANOSECONDS.toSeconds(leftNanos)), entry.addresses());
    }

    /** Returns the running lookup, or null if none is needed or possible. */
    private synchronized @Nullable CompletableFuture<Optional<Entry>> refresh(Question question, int maxLookups) {
        var entry = cache.getIfPresent(question);
        if (session == null || (entry != null && entry.refreshNanos() - clock.nanoTime() > 0)) return null;
        var running = lookups.get(question);
        if (running != null || lookups.size() >= maxLookups) return running;
        var ended = new CompletableFuture<Optional<Entry>>();
        lookups.put(question, ended);
        // lookupAsync reads the hosts file on the calling thread.
        completedFuture(session)
                .thenComposeAsync(
                        resolver -> resolver.lookupAsync(question.name(), question.type(), DClass.IN), executor)
                .thenApply(result -> found(question, result))
                .exceptionally(failure -> notFound(question, Throwables.getRootCause(failure)))
                .thenAccept(result -> {
                    store(question, result);
                    ended.complete(Optional.of(result));
                });
        return ended.completeOnTimeout(Optional.empty(), maxWait.toNanos(), TimeUnit.NANOSECONDS);
    }

    private synchronized void store(Question question, Entry entry) {
        cache.put(question, entry);
        lookups.remove(question);
    }

    private Entry found(Question question, LookupResult result) {
        var addresses = result.getRecords().stream()
                .filter(record -> record.getType() == question.type())
                .map(record -> ByteString.copyFrom(record.rdataToWireCanonical()))
                .filter(address -> !address.isEmpty())
                .distinct()
                .sorted(ByteString.unsignedLexicographicalComparator())
                .limit(MAX_ADDRESSES)
                .toList();
        long ttl = result.getRecords().stream().mapToLong(Record::getTTL).min().orElse(NEGATIVE_TTL_SECONDS);
        long expiry = clock.nanoTime() + TimeUnit.SECONDS.toNanos(Math.clamp(ttl, MIN_TTL_SECONDS, MAX_TTL_SECONDS));
        return new Entry(addresses, expiry, expiry);
    }

    private Entry notFound(Question question, Throwable cause) {
        long refresh = clock.nanoTime() + TimeUnit.SECONDS.toNanos(NEGATIVE_TTL_SECONDS);
        var empty = new Entry(List.of(), refresh, refresh);
        if (cause instanceof NoSuchDomainException || cause instanceof NoSuchRRSetException) return empty;
        warnings.warn("lookup", "failed to resolve " + question.name() + " through --dns-recursors: " + cause);
        var old = cache.getIfPresent(question);
        return old == null ? empty : new Entry(old.addresses(), old.expiryNanos(), refresh);
    }
}
