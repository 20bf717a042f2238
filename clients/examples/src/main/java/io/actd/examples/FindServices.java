package io.actd.examples;

import io.actd.client.Store;
import io.actd.client.recipes.ServiceRegistry;
import java.time.Duration;

/** Registers an address of the service "billing", and prints all registered addresses of it. */
public final class FindServices {
    private FindServices() {}

    /** Takes the store's URLs and this program's address, e.g. {@code 10.0.0.7:8080}. */
    public static void main(String[] args) {
        try (var store = Store.connect(args[0]);
                var services = new ServiceRegistry(store, Duration.ofSeconds(10));
                var here = services.register("billing", args[1])) {
            System.out.println("billing is at " + services.addresses("billing"));
            // A real program would serve here. Its address is removed when it ends, or ten seconds after it was killed.
        }
    }
}
