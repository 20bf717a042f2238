package io.actd.pekko.persistence;

import io.actd.client.Result;
import io.actd.client.StoreException;
import io.actd.client.Transaction;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.regex.Pattern;

/** Keeps responses small, and explains requests that are too large. */
final class SizeLimits {
    static final int MAX_PAGE_BYTES = 4 << 20;

    private static final int SHRINK_FACTOR = 16;
    private static final Pattern TOO_LARGE = Pattern.compile("too large|larger than max");

    private SizeLimits() {}

    /**
     * Reads a page that has at most {@link #MAX_PAGE_BYTES}, or a single key. etcd's API limits only the number of
     * keys, so the client refuses a larger response and asks for fewer.
     *
     * @param read makes the transaction that reads a given number of keys
     */
    static CompletionStage<Result.TxnResult> readPage(
            long maxKeys, LongFunction<Transaction<CompletionStage<Result.TxnResult>>> read) {
        if (maxKeys <= 1) return read.apply(1).commit();
        return read.apply(maxKeys)
                .withMaxResponseBytes(MAX_PAGE_BYTES)
                .commit()
                .exceptionallyCompose(failure -> failure instanceof StoreException refused
                                && refused.status().equals("RESOURCE_EXHAUSTED")
                        ? readPage(maxKeys / SHRINK_FACTOR, read)
                        : CompletableFuture.failedStage(failure));
    }

    /** Returns the exception to throw for a failed write. It names the limit if the request was too large. */
    static RuntimeException explain(Throwable failure, String what, long bytes) {
        if (failure instanceof StoreException
                && TOO_LARGE.matcher(String.valueOf(failure.getMessage())).find()) {
            return new IllegalArgumentException(
                    "cannot store " + what + ": " + bytes
                            + " bytes exceed the server's --max-request-bytes (1.5 MiB by default)",
                    failure);
        }
        return failure instanceof RuntimeException unchecked ? unchecked : new CompletionException(failure);
    }
}
