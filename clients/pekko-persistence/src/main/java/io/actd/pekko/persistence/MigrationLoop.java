package io.actd.pekko.persistence;

import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;

/** Runs one step of a migration for all entities, a few at a time. */
final class MigrationLoop {
    private static final int PARALLELISM = 8;

    private MigrationLoop() {}

    /**
     * Blocks until the step is done for all IDs.
     *
     * @param onResult called in the order of the IDs, on the calling thread
     * @throws IllegalStateException if a step fails; the message names its ID
     */
    static <T> void forAll(Set<String> ids, Function<String, T> step, Consumer<T> onResult) {
        var threads = Executors.newFixedThreadPool(PARALLELISM);
        var running = new ArrayDeque<CompletableFuture<T>>();
        try {
            for (var rest = ids.iterator(); rest.hasNext() || !running.isEmpty(); ) {
                while (rest.hasNext() && running.size() < PARALLELISM) {
                    var id = rest.next();
                    running.add(CompletableFuture.supplyAsync(() -> forEntity(id, step), threads));
                }
                onResult.accept(running.remove().join());
            }
        } catch (CompletionException e) {
            throw e.getCause() instanceof IllegalStateException cause ? cause : e;
        } finally {
            threads.shutdown();
            // The next run must not overlap with this one.
            for (var copy : running) copy.handle((copied, failure) -> true).join();
        }
    }

    /** Like {@link #forAll}, for the check of the target that precedes the first write. */
    static void checkAll(Set<String> ids, Consumer<String> check) {
        forAll(ids, id -> checkEntity(id, check), checked -> {});
    }

    private static String checkEntity(String id, Consumer<String> check) {
        try {
            check.accept(id);
            return id;
        } catch (IllegalStateException | CompletionException e) {
            if (!(unwrap(e) instanceof EntityMigration.MismatchException mismatch)) throw e;
            throw new IllegalStateException(
                    mismatch.getMessage() + "; the target must be empty, and this run has copied nothing", e);
        }
    }

    private static <T> T forEntity(String id, Function<String, T> step) {
        try {
            return step.apply(id);
        } catch (Exception e) { // Scala also throws checked ones
            var cause = unwrap(e);
            throw new IllegalStateException(
                    "cannot migrate " + id + ": " + Objects.requireNonNullElse(cause.getMessage(), cause.toString()),
                    cause);
        }
    }

    private static Throwable unwrap(Exception e) {
        return e instanceof CompletionException ? Objects.requireNonNullElse(e.getCause(), e) : e;
    }
}
