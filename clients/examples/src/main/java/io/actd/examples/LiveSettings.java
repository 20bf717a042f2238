package io.actd.examples;

import io.actd.client.Store;
import io.actd.client.recipes.LiveConfiguration;
import java.util.concurrent.CountDownLatch;

/** Follows a setting that changes at run time. {@code etcdctl put config/shop/limit 0} makes it exit. */
public final class LiveSettings {
    private LiveSettings() {}

    /** Runs the example. The argument is the store's comma-separated client URLs. */
    public static void main(String[] args) throws InterruptedException {
        try (var store = Store.connect(args[0]);
                var config = new LiveConfiguration(store, "config/shop/")) {
            var limit = config.setting("limit", 10L, Long::parseLong);
            var closed = new CountDownLatch(1);
            Runnable report = () -> {
                long current = limit.get();
                System.out.println("the limit is " + current);
                if (current == 0) closed.countDown();
            };

            config.onChange(name -> report.run()); // before the first report, so that no change falls in between
            report.run();
            closed.await();
        }
    }
}
