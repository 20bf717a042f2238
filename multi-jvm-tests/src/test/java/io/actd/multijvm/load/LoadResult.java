package io.actd.multijvm.load;

import java.util.Locale;

/**
 * The results of many requests.
 *
 * @param succeeded number of requests that succeeded
 * @param rejected number of requests that the server did not execute; the outcome of the rest is unknown
 * @param nanos time from the first request to the end of the last
 */
public record LoadResult(int succeeded, int rejected, int sent, long nanos) {
    /** The ratio of this throughput to another. */
    public double ratioTo(LoadResult other) {
        return perSecond() / other.perSecond();
    }

    /** The result with the higher throughput. */
    public LoadResult faster(LoadResult other) {
        return other.ratioTo(this) > 1 ? other : this;
    }

    /** Successful requests per second. */
    public double perSecond() {
        return succeeded * 1e9 / nanos;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT, "%d of %d succeeded, %d rejected, %.0f/s", succeeded, sent, rejected, perSecond());
    }
}
