package io.actd.extensions.timetravel;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The period in which consecutive revisions were written, in milliseconds since the epoch, both ends inclusive. The
 * times come from the clocks of different members, so those of a sequence of spans need not ascend.
 *
 * @param revision the last of the revisions; they begin after that of the previous span
 */
record TimeSpan(long firstMillis, long lastMillis, long revision) {
    /** Clocks that differ by more than this are not merely skewed: one of them is wrong. */
    private static final long MAX_SKEW_MILLIS = 60_000;

    /** Concurrent writes through members with synchronized clocks enter the log out of order by up to this much. */
    private static final long MAX_DISORDER_MILLIS = 1_000;

    TimeSpan upTo(long lastRevision) {
        return new TimeSpan(firstMillis, lastMillis, lastRevision);
    }

    /** Returns the spans without those of clocks that are certainly wrong: in the future, or before the first span. */
    static List<TimeSpan> plausible(List<TimeSpan> spans, long nowMillis) {
        var kept = new BitSet();
        for (int i = 0; i < spans.size(); i++) {
            long millis = spans.get(i).lastMillis;
            if (millis > nowMillis + MAX_SKEW_MILLIS) continue;
            if (kept.isEmpty() || millis >= spans.get(kept.nextSetBit(0)).firstMillis - MAX_SKEW_MILLIS) kept.set(i);
        }
        return retain(spans, kept);
    }

    /**
     * Returns the spans with these indices. The revisions of a dropped span were written at some time between its
     * neighbours, so the next span, which takes them over, is extended back to the previous one.
     */
    private static List<TimeSpan> retain(List<TimeSpan> spans, BitSet indices) {
        var kept = new ArrayList<TimeSpan>();
        indices.stream()
                .forEach(i -> kept.add(
                        kept.isEmpty() || indices.get(i - 1)
                                ? spans.get(i)
                                : spans.get(i).since(kept.getLast().lastMillis)));
        return kept;
    }

    private TimeSpan since(long millis) {
        return new TimeSpan(Math.min(firstMillis, millis), lastMillis, revision);
    }

    /**
     * Returns how many spans had ended at a time. Where clocks disagree, the result is the one that the fewest spans
     * contradict, and among those the closest in time.
     */
    static int countEnded(List<TimeSpan> spans, long unixMillis) {
        int ended = 0;
        int bestVotes = 0;
        for (int i = 0, votes = 0; i < spans.size(); i++) {
            votes += spans.get(i).lastMillis <= unixMillis ? 1 : -1;
            boolean closer = ended > 0
                    && spans.get(i).lastMillis <= unixMillis
                    && spans.get(i).lastMillis > spans.get(ended - 1).lastMillis;
            if (votes < bestVotes || (votes == bestVotes && !closer)) continue;
            bestVotes = votes;
            ended = i + 1;
        }
        return ended;
    }

    /**
     * Returns at most {@code limit} spans for the same revisions. Joins close neighbours first, so that pauses stay
     * exact.
     */
    static List<TimeSpan> thinned(List<TimeSpan> spans, int limit) {
        var ordered = longestAscending(spans);
        ordered.set(0); // the spans at both ends have no neighbour here that could bound their times
        ordered.set(spans.size() - 1);
        var kept = retain(spans, ordered);
        // How long each span would be together with the next. A join changes only two of these.
        var lengths = new long[kept.size()];
        for (int i = 0; i < kept.size() - 1; i++) lengths[i] = joinedMillis(kept, i);
        while (kept.size() > limit) {
            int at = 1; // the first span stays, because it may be where the map begins
            for (int i = 2, end = kept.size() - 1; i < end; i++) {
                if (lengths[i] < lengths[at]) at = i;
            }
            kept.set(at, joined(kept, at));
            kept.remove(at + 1);
            System.arraycopy(lengths, at + 1, lengths, at, kept.size() - at);
            lengths[at - 1] = joinedMillis(kept, at - 1);
            if (at < kept.size() - 1) lengths[at] = joinedMillis(kept, at);
        }
        return kept;
    }

    private static TimeSpan joined(List<TimeSpan> spans, int at) {
        var earlier = spans.get(at);
        var later = spans.get(at + 1);
        return new TimeSpan(
                Math.min(earlier.firstMillis, later.firstMillis),
                Math.max(earlier.lastMillis, later.lastMillis),
                later.revision);
    }

    private static long joinedMillis(List<TimeSpan> spans, int at) {
        var joined = joined(spans, at);
        return joined.lastMillis - joined.firstMillis;
    }

    /**
     * Selects as many spans as possible whose times are about in order, so that a wrong clock cannot widen its
     * neighbours.
     */
    private static BitSet longestAscending(List<TimeSpan> spans) {
        var lengths = new int[spans.size()];
        var previous = new int[spans.size()];
        int end = 0;
        for (int i = 0; i < spans.size(); i++) {
            previous[i] = -1;
            for (int j = i - 1; j >= lengths[i]; j--) {
                if (lengths[j] < lengths[i]
                        || spans.get(j).lastMillis > spans.get(i).lastMillis + MAX_DISORDER_MILLIS) {
                    continue;
                }
                lengths[i] = lengths[j] + 1;
                previous[i] = j;
            }
            if (lengths[i] > lengths[end]) end = i;
        }
        var kept = new BitSet();
        for (int i = end; i >= 0; i = previous[i]) kept.set(i);
        return kept;
    }
}
