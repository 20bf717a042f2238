package io.actd.persistence.state;

import java.util.ArrayList;
import java.util.List;

/**
 * The period in which consecutive revisions were written, in milliseconds since the epoch, both ends inclusive. The times
 * come from the clocks of different members, so those of a sequence of spans need not ascend.
 *
 * @param revision the last of the revisions; they begin after that of the previous span
 */
record TimeSpan(long firstMillis, long lastMillis, long revision) {
    /** Clocks that differ by more than this are not merely skewed: one of them is wrong. */
    private static final long MAX_SKEW_MILLIS = 60_000;

    TimeSpan upTo(long lastRevision) {
        return new TimeSpan(firstMillis, lastMillis, lastRevision);
    }

    /** Returns the spans without those of clocks that are certainly wrong: in the future, or before the first span. */
    static List<TimeSpan> plausible(List<TimeSpan> spans, long nowMillis) {
        var kept = new ArrayList<TimeSpan>(spans.size());
        for (var span : spans) {
            if (span.lastMillis > nowMillis + MAX_SKEW_MILLIS) continue;
            if (kept.isEmpty() || span.lastMillis >= kept.getFirst().firstMillis - MAX_SKEW_MILLIS) kept.add(span);
        }
        return kept;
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

    /** Returns at most {@code limit} spans for the same revisions. Joins close neighbours first, so that pauses stay exact. */
    static List<TimeSpan> thinned(List<TimeSpan> spans, int limit) {
        var kept = longestAscending(spans);
        while (kept.size() > limit) {
            int at = 1; // the first span stays, because it may be where the map begins
            for (int i = 2; i < kept.size() - 1; i++) if (joinedMillis(kept, i) < joinedMillis(kept, at)) at = i;
            var later = kept.remove(at + 1);
            kept.set(at, new TimeSpan(kept.get(at).firstMillis, later.lastMillis, later.revision));
        }
        kept.add(kept.removeLast().upTo(spans.getLast().revision));
        return kept;
    }

    private static long joinedMillis(List<TimeSpan> spans, int at) {
        return spans.get(at + 1).lastMillis - spans.get(at).firstMillis;
    }

    /** Drops as few spans as possible to put the times in order, so that a wrong clock cannot widen its neighbours. */
    private static List<TimeSpan> longestAscending(List<TimeSpan> spans) {
        var lengths = new int[spans.size()];
        var previous = new int[spans.size()];
        int end = 0;
        for (int i = 0; i < spans.size(); i++) {
            previous[i] = -1;
            for (int j = i - 1; j >= lengths[i]; j--) {
                if (lengths[j] < lengths[i] || spans.get(j).lastMillis > spans.get(i).firstMillis) continue;
                lengths[i] = lengths[j] + 1;
                previous[i] = j;
            }
            if (lengths[i] > lengths[end]) end = i;
        }
        var kept = new ArrayList<TimeSpan>();
        for (int i = end; i >= 0; i = previous[i]) kept.add(spans.get(i));
        return new ArrayList<>(kept.reversed());
    }
}
