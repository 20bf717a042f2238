package io.actd.simulation.fault;

import io.actd.simulation.cluster.Addresses;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import java.util.List;

/**
 * Restarts processes at other peer addresses. A move is never healed, and no operator records it. The checks of
 * liveness therefore hold only if the members find each other by themselves.
 */
record AddressFaults(List<Host> hosts, Nemesis nemesis) {
    void begin(PlannedFault fault, Host host) {
        var next = hosts.get((hosts.indexOf(host) + 1) % hosts.size());
        var former = host.addresses().listen();
        switch (fault.kind()) {
            case ADDRESS_WRONG -> {
                advertise(host, Addresses.UNRESOLVABLE);
                nemesis.undoAfter(fault, () -> advertise(host, host.addresses().listen()));
            }
            case ADDRESS_REUSED -> {
                move(host, unused(host, fault));
                move(next, former);
            }
            case ADDRESSES_SWAPPED -> {
                move(host, next.addresses().listen());
                move(next, former);
            }
            case ADDRESSES_CHANGED -> hosts.forEach(each -> move(each, unused(each, fault)));
            default -> throw new IllegalArgumentException(fault.toString());
        }
        nemesis.count(fault);
    }

    private static String unused(Host host, PlannedFault fault) {
        return "http://" + host.name() + "-" + fault.atNanos() + ":2380";
    }

    private static void move(Host host, String url) {
        host.stop(ExitCause.KILLED);
        host.setAddresses(host.addresses().movedTo(url));
    }

    private static void advertise(Host host, String url) {
        host.stop(ExitCause.KILLED);
        host.setAddresses(host.addresses().advertising(url));
    }
}
