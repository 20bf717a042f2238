package io.actd.extensions.timetravel.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.Prefixes;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.RawArguments;
import io.actd.protocol.mvcc.KeyValue;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that omit some changes, and the comparison of two states with them. */
final class ChangeFilter {
    @Option(names = "--deletes-only", description = "considers only keys that were deleted")
    boolean deletesOnly;

    @Option(
            names = "--exclude",
            paramLabel = "PREFIX",
            description = "ignores the keys with this prefix; may be repeated")
    List<String> excluded = List.of();

    boolean isSet() {
        return deletesOnly || !excluded.isEmpty();
    }

    List<ByteString> excludedPrefixes() {
        if (excluded.contains("")) throw CommandException.badArguments("`--exclude` needs a prefix that is not empty");
        return excluded.stream().map(RawArguments::bytes).toList();
    }

    /**
     * Checks that each exclusion can match a key with one of the prefixes.
     *
     * @throws CommandException if one cannot, for example because it is relative to a prefix
     */
    void requireOverlap(List<String> prefixes) {
        for (var exclusion : excluded) {
            var bytes = RawArguments.bytes(exclusion);
            if (prefixes.stream()
                    .map(RawArguments::bytes)
                    .noneMatch(prefix -> bytes.startsWith(prefix) || prefix.startsWith(bytes))) {
                throw CommandException.badArguments("`--exclude " + exclusion
                        + "` is outside the keys to undo: give the whole prefix, from the start of the key");
            }
        }
    }

    /**
     * Merges two ascending sequences, and passes the earlier and the later state of each selected key to
     * {@code action}. A state is null if the key is absent.
     */
    void merge(
            Iterator<KeyValue> earlier,
            Iterator<KeyValue> later,
            BiConsumer<@Nullable KeyValue, @Nullable KeyValue> action) {
        var prefixes = new Prefixes(excludedPrefixes());
        var old = next(earlier);
        var now = next(later);
        while (old != null || now != null) {
            int order = old == null ? 1 : now == null ? -1 : compare(old, now);
            var key = Objects.requireNonNull(order <= 0 ? old : now).getKey();
            if ((!deletesOnly || order < 0) && !prefixes.matches(key.toByteArray())) {
                action.accept(order <= 0 ? old : null, order >= 0 ? now : null);
            }
            if (order <= 0) old = next(earlier);
            if (order >= 0) now = next(later);
        }
    }

    private static @Nullable KeyValue next(Iterator<KeyValue> keyValues) {
        return keyValues.hasNext() ? keyValues.next() : null;
    }

    private static int compare(KeyValue a, KeyValue b) {
        return ByteString.unsignedLexicographicalComparator().compare(a.getKey(), b.getKey());
    }
}
