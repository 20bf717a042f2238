package io.actd.testkit;

import io.actd.testkit.TcpProxy.Link;
import io.actd.testkit.TcpProxy.Route;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/**
 * The links between named processes on this machine, one for each direction. Thread-safe.
 *
 * <pre>
 *   process a ── dials ──▶ TcpProxy of b ── Link a→b, Link b→a ──▶ b, where it really listens
 * </pre>
 *
 * <p>Each process advertises the port of a proxy instead of its own. That proxy asks the operating system which process
 * has connected. It therefore knows both ends of a connection with any protocol, also with TLS, although a process has
 * only one advertised address. This needs neither root nor further loopback addresses.
 */
public final class Network implements Closeable {
    private record Direction(String from, String to) {}

    private final Map<String, LongSupplier> processes = new ConcurrentHashMap<>();
    private final Map<Direction, Link> links = new ConcurrentHashMap<>();
    private final Queue<TcpProxy> proxies = new ConcurrentLinkedQueue<>();

    /** Creates a network without processes. */
    public Network() {}

    /** Attributes the connections that a process opens to this name. The supplier returns its current process ID. */
    public void register(String name, LongSupplier pid) {
        processes.put(name, pid);
    }

    /** Undoes {@link #register}. */
    public void unregister(String name) {
        processes.remove(name);
    }

    /**
     * Starts a proxy for a port of the named process. It closes a connection that it cannot attribute to a registered
     * process, because that would bypass every fault.
     *
     * @param port at which the proxy listens on loopback; 0 for any free one
     * @param target the URL at which the process listens
     */
    public TcpProxy proxy(String name, int port, String target) {
        return start(name, port, target, Optional.empty());
    }

    /** Like {@link #proxy} at a free port, but also serves processes that are not registered, and without faults. */
    public TcpProxy publicProxy(String name, String target) {
        return start(name, 0, target, Optional.of(new Route(new Link(), new Link())));
    }

    private TcpProxy start(String name, int port, String target, Optional<Route> ofOthers) {
        try {
            var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
            var proxy =
                    new TcpProxy(address, target, socket -> route(socket, name).or(() -> ofOthers));
            proxies.add(proxy);
            return proxy;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Optional<Route> route(Socket accepted, String server) {
        var names = new HashMap<Long, String>();
        processes.forEach((name, pid) -> names.put(pid.getAsLong(), name));
        return SocketOwner.of(accepted, names.keySet())
                .map(names::get)
                .map(client -> new Route(link(client, server), link(server, client)));
    }

    /** Returns the link that carries all data from one process to another, whichever of them has connected. */
    public Link link(String from, String to) {
        return links.computeIfAbsent(new Direction(from, to), direction -> new Link());
    }

    /** Returns whether any link is blocked, delayed or throttled. */
    public boolean hasFault() {
        return links.values().stream().anyMatch(Link::hasFault);
    }

    /** Ends the faults of all links, which then deliver the data that they have held back. */
    public void heal() {
        links.values().forEach(Link::heal);
    }

    /** Closes all proxies. */
    @Override
    public void close() throws IOException {
        for (var proxy : proxies) proxy.close();
        heal();
    }
}
