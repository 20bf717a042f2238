package io.actd.examples;

import static io.actd.client.Op.put;

import io.actd.client.Store;
import io.actd.client.recipes.LeaderSelector;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** Elects a leader among all running copies of this program. Only the leader writes the report. */
public final class ElectLeader {
    private ElectLeader() {}

    /** Takes the store's URLs and a name for this program. */
    public static void main(String[] args) throws InterruptedException {
        var done = new CountDownLatch(1);
        try (var store = Store.connect(args[0]);
                var election =
                        new LeaderSelector(store, "report/leader", args[1], Duration.ofSeconds(10), leadership -> {
                            // If this program is paused for long, another one leads, and this one does not know it.
                            // Then the condition fails, and the store does not write.
                            boolean written = store.when(leadership.stillHeld())
                                    .then(put("report/text", "written by " + args[1]))
                                    .commit()
                                    .succeeded();
                            System.out.println(args[1] + (written ? " wrote the report" : " leads no longer"));
                            done.countDown();
                        })) {
            done.await();
        }
    }
}
