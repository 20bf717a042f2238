package io.actd.requests.memory;

import com.google.common.collect.MapMaker;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The memory budgets as one client sees them on one connection. Each {@link ConnectionShare} keeps it from using up the
 * memory of others. A member has one root view, from which it derives all others. Thread-safe.
 */
public final class ClientMemory {
    private record Owner(Object client, Object connection, boolean privileged) {}

    /**
     * What all views of a member have in common. The values of {@code views} and {@code clients} are weak, so an entry
     * stays only while somebody holds its share.
     */
    private record Member(
            MemoryBudgets budgets,
            Map<Budget, ConnectionShare.Usage> usage,
            Map<Owner, ClientMemory> views,
            Map<List<Object>, ConnectionShare.Usage> clients) {}

    private final Member member;
    private final Owner owner;
    private final Map<Budget, ConnectionShare> shares = new ConcurrentHashMap<>();

    private ClientMemory(Member member, Owner owner) {
        this.member = member;
        this.owner = owner;
    }

    /** Returns the root view, which also serves calls without a connection. */
    public static ClientMemory of(MemoryBudgets budgets) {
        var weak = new MapMaker().weakValues();
        var member = new Member(budgets, new ConcurrentHashMap<>(), weak.makeMap(), weak.makeMap());
        return new ClientMemory(member, new Owner(budgets, budgets, false));
    }

    /** Returns the view of a new connection, which counts as a client of its own. */
    public ClientMemory forConnection() {
        var connection = new Object();
        return new ClientMemory(member, new Owner(connection, connection, false));
    }

    /**
     * Returns the view for one client's requests on the connection of this view.
     *
     * @param client equal for all connections of the client
     * @param privileged whether the requests may use the memory that is reserved for status, leases and administration
     */
    public ClientMemory forClient(Object client, boolean privileged) {
        if (owner.privileged == privileged && owner.client.equals(client)) return this;
        return member.views.computeIfAbsent(
                new Owner(client, owner.connection, privileged), absent -> new ClientMemory(member, absent));
    }

    /** Returns the key that was passed to {@link #forClient}, or a placeholder if the client is not known. */
    public Object client() {
        return owner.client;
    }

    /** Returns a key that is the same for all views of a connection. */
    public Object connection() {
        return owner.connection;
    }

    /** Returns this view's share of a budget. Every call returns the same object. */
    public ConnectionShare of(Budget budget) {
        var share = shares.get(budget);
        return share != null ? share : shares.computeIfAbsent(budget, this::newShare);
    }

    /**
     * Returns a share for the buffers of one stream that stays open, such as a watch. While this view has no room in
     * the budget, it uses {@link Budget#LONG_LIVED}, so that a flood of requests does not end the stream.
     */
    public MemoryBudgets.Share forStream(Budget budget) {
        return new OverflowShare(of(budget), of(Budget.LONG_LIVED));
    }

    /** Returns the limit and the usage of all clients together. */
    public MemoryBudgets.Pool total(Budget budget) {
        return member.budgets.of(budget);
    }

    private ConnectionShare newShare(Budget budget) {
        return new ConnectionShare(
                this,
                budget,
                member.usage.computeIfAbsent(budget, absent -> new ConnectionShare.Usage()),
                member.clients.computeIfAbsent(List.of(owner.client, budget), absent -> new ConnectionShare.Usage()),
                owner.privileged);
    }
}
