package io.actd.pekko.persistence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.actd.client.KeyValue;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.TimestampOffset;
import scala.collection.immutable.Map;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The stored form of a projection's offset. A {@code Sequence} is a decimal number, and a {@link SliceOffset} has its
 * own text form. A {@link TimestampOffset} is a time, followed by the URL-encoded IDs that it has seen, as in
 * {@code 2027-01-09T12:00:00Z cart%7C1=7}.
 */
final class OffsetText {
    private static final Pattern DATE = Pattern.compile("[-+]?\\d+-\\d\\d-\\d\\dT");

    private OffsetText() {}

    /** The result is empty for the offset of a range of slices that was cleared. */
    static Optional<Offset> parse(KeyValue stored) {
        try {
            var text = stored.asString();
            if (DATE.matcher(text).lookingAt()) return Optional.of(parseTime(text));
            if (!text.contains(":")) return Optional.of(Offset.sequence(stored.asLong()));
            return Optional.<Offset>of(SliceOffset.parse(text)).filter(offset -> !offset.equals(SliceOffset.START));
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IllegalStateException(
                    "the offset in " + stored.key() + " is not a decimal number, a SliceOffset or a time", e);
        }
    }

    private static TimestampOffset parseTime(String text) {
        var words = text.split(" ", -1);
        var time = Instant.parse(words[0]);
        var seen = new HashMap<String, Object>();
        for (int i = 1; i < words.length; i++) {
            var entry = words[i].split("=", -1);
            if (entry.length != 2) throw new IllegalArgumentException("expected ID=SEQUENCE_NUMBER, not " + words[i]);
            seen.put(URLDecoder.decode(entry[0], UTF_8), Long.valueOf(entry[1]));
        }
        return TimestampOffset.apply(time, Map.from(CollectionConverters.asScala(seen)));
    }

    static String format(Offset offset) {
        if (offset instanceof SliceOffset) return offset.toString();
        if (!(offset instanceof TimestampOffset time)) return Long.toString(KeyFeed.value(offset));
        var text = new StringBuilder(time.timestamp().toString());
        new TreeMap<>(time.getSeen()).forEach((id, sequenceNr) -> text.append(' ')
                .append(URLEncoder.encode(id, UTF_8))
                .append('=')
                .append(sequenceNr));
        return text.toString();
    }
}
