package io.actd.examples;

import static io.actd.client.Op.put;

import io.actd.client.Store;
import io.actd.client.recipes.LeaderSelector;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** Elects a leader among all running instances of this application. Only the leader writes the report. */
public final class ElectLeader {
    private ElectLeader() {}

    /** Runs one instance. The arguments are the store's comma-separated client URLs and the instance's name. */
    public static void main(String[] args) throws InterruptedException {
        var done = new CountDownLatch(1);
        try (var store = Store.connect(args[0]);
                var election =
                        new LeaderSelector(store, "report/leader", args[1], Duration.ofSeconds(10), leadership -> {
                            // During a long pause another instance may become leader without this one noticing. The
                            // condition then fails, and nothing is written.
                            boolean written = store.when(leadership.stillHeld())
                                    .then(put("report/text", "written by " + args[1]))
                                    .commit()
                                    .succeeded();
                            System.out.println(args[1] + (written ? " wrote the report" : " is no longer the leader"));
                            done.countDown();
                        })) {
            done.await();
        }
    }
}
