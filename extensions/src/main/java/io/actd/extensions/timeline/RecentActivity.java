package io.actd.extensions.timeline;

import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.protocol.extension.SlowRequest;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.RpcMethod;
import io.actd.requests.scheduler.Client;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The busiest clients of the last 10 to 20 seconds, and the slowest requests of the last one to two minutes. Its memory
 * is bounded, however many clients there are. Times are readings of {@link #nanoTime}. Thread-safe.
 */
final class RecentActivity implements CallListener {
    /** The name of the sum of all clients that a report does not list. */
    static final String OTHERS = "others";

    private static final int MAX_NAME_CHARS = 128;
    private static final int MAX_CLIENTS = 100;

    private final LongSupplier clock;
    private final TumblingWindows<BusiestClients> clients;
    private final TumblingWindows<SlowestRequests> slowest;

    /**
     * Creates empty windows that begin now.
     *
     * @param clock monotonic, in nanoseconds
     */
    RecentActivity(LongSupplier clock) {
        this.clock = clock;
        clients = new TumblingWindows<>(Duration.ofSeconds(10), nanoTime(), BusiestClients::new);
        slowest = new TumblingWindows<>(Duration.ofMinutes(1), nanoTime(), SlowestRequests::new);
    }

    @Override
    public Observer onBegin(RpcMethod<?> method, CallContext call) {
        return new CallMeter(this, method, call);
    }

    @Override
    public void onUnserved(Client client, long queuedNanos, boolean rejected) {
        var counters = of(client, nanoTime());
        counters.addRequest(0);
        counters.addResponse(0, queuedNanos, 0);
        if (rejected) counters.addRejection();
    }

    long nanoTime() {
        return clock.getAsLong();
    }

    /** Returns the counters for what a client uses now. Do not keep them. */
    ClientCounters of(Client client, long nowNanos) {
        return clients.at(nowNanos).current().of(shortened(client));
    }

    private static Client shortened(Client client) {
        if (!(client.id() instanceof String name) || name.length() <= MAX_NAME_CHARS) return client;
        boolean splitsPair = Character.isLowSurrogate(name.charAt(MAX_NAME_CHARS));
        return new Client(client.kind(), name.substring(0, splitsPair ? MAX_NAME_CHARS - 1 : MAX_NAME_CHARS));
    }

    /** Records a request that has ended. {@code details} is called only if it is among the slowest. */
    void addDuration(Client client, long startNanos, long nowNanos, Supplier<SlowRequest.Builder> details) {
        var window = slowest.at(nowNanos).current();
        long nanos = nowNanos - startNanos;
        if (!window.accepts(nanos)) return;
        var request = details.get().setClient(shortened(client).toString()).setSeconds(nanos / 1e9);
        window.add(new SlowestRequests.Entry(request.build(), nanos, nowNanos));
    }

    /** Returns the report for the API, without its header. */
    ClientActivityResponse report() {
        return report(MAX_CLIENTS).build();
    }

    /** Returns the report without its header. Clients beyond {@code maxClients} are summed up as {@code others}. */
    ClientActivityResponse.Builder report(int maxClients) {
        long now = nanoTime();
        var recent = clients.at(now);
        var sums = new HashMap<Client, ClientCounters>();
        var others = new ClientCounters();
        recent.previous().addTo(sums, others);
        recent.current().addTo(sums, others);
        long totalCost = others.cost()
                + sums.values().stream().mapToLong(ClientCounters::cost).sum();
        var ranked = new ArrayList<>(sums.entrySet());
        ranked.sort(Comparator.comparingLong(client -> -client.getValue().cost()));

        var report = ClientActivityResponse.newBuilder()
                .setCost(totalCost)
                .setSeconds(Math.max(1, now - recent.startNanos()) / 1e9);
        for (var client : ranked) {
            if (report.getClientsCount() < maxClients) {
                report.addClients(client.getValue().report(client.getKey().toString(), totalCost));
            } else {
                others.add(client.getValue());
            }
        }
        if (others.cost() > 0) report.addClients(others.report(OTHERS, totalCost));
        return report.addAllSlowest(slowest(now));
    }

    private List<SlowRequest> slowest(long nowNanos) {
        var recent = slowest.at(nowNanos);
        return Stream.concat(recent.previous().entries().stream(), recent.current().entries().stream())
                .sorted(Comparator.comparingLong(entry -> -entry.nanos()))
                .limit(SlowestRequests.CAPACITY)
                .map(entry -> entry.request().toBuilder()
                        .setAgeSeconds(Math.max(0, nowNanos - entry.endNanos()) / 1e9)
                        .build())
                .toList();
    }
}
