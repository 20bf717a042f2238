package io.actd.examples;

import io.actd.client.Store;
import io.actd.client.recipes.LiveConfiguration;
import java.util.concurrent.CountDownLatch;

/** A setting that changes while the program runs. {@code etcdctl put config/shop/limit 0} ends it. */
public final class LiveSettings {
    private LiveSettings() {}

    /** Takes the store's URLs. */
    public static void main(String[] args) throws InterruptedException {
        try (var store = Store.connect(args[0]);
                var config = new LiveConfiguration(store, "config/shop/")) {
            var limit = config.setting("limit", 10L, Long::parseLong);
            System.out.println("the limit is " + limit.get());

            var closed = new CountDownLatch(1);
            config.onChange(name -> {
                System.out.println("the limit is " + limit.get());
                if (limit.get() == 0) closed.countDown();
            });
            closed.await();
        }
    }
}
