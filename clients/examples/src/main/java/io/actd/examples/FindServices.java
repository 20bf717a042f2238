package io.actd.examples;

import io.actd.client.Store;
import io.actd.client.recipes.ServiceRegistry;
import java.time.Duration;

/** Registers an address for the service "billing" and prints all of its registered addresses. */
public final class FindServices {
    private FindServices() {}

    /**
     * Runs the example. The arguments are the store's comma-separated client URLs and the address to register, e.g.
     * {@code 10.0.0.7:8080}.
     */
    public static void main(String[] args) {
        try (var store = Store.connect(args[0]);
                var services = new ServiceRegistry(store, Duration.ofSeconds(10));
                var here = services.register("billing", args[1])) {
            System.out.println("billing is at " + services.addresses("billing"));
            // A real application would serve requests here. Its address is removed when it exits, or ten seconds after
            // it is killed.
        }
    }
}
