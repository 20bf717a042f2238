package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.jspecify.annotations.Nullable;

/**
 * The offset of an event in a query by slices. It names the event, so it means the same for every range of slices, and
 * stays valid when events are deleted. Offsets are ordered by revision, then by persistence ID, and then by sequence
 * number.
 *
 * <p>The text form is {@code REVISION:SEQUENCE_NUMBER:PERSISTENCE_ID}, such as {@code 42:7:cart|1}. If an event adapter
 * splits the event, the offset of the part that has two more after it is {@code 42:7-2:cart|1}.
 *
 * <p>A change of a durable state has the same kind of offset, with the state's revision as its sequence number.
 */
public final class SliceOffset extends Offset implements Comparable<SliceOffset> {
    /** It precedes the offsets of all events. */
    static final SliceOffset START = new SliceOffset(0, "", 0, 0);

    private static final Pattern TEXT = Pattern.compile("(\\d+):(\\d+)(?:-(\\d+))?:(.*)", Pattern.DOTALL);
    private static final Comparator<SliceOffset> ORDER = Comparator.comparingLong(SliceOffset::revision)
            .thenComparing(offset -> Bytes.of(offset.persistenceId))
            .thenComparingLong(SliceOffset::sequenceNr)
            .thenComparingInt(offset -> -offset.laterParts);

    private final long revision;
    private final String persistenceId;
    private final long sequenceNr;
    private final int laterParts;

    SliceOffset(long revision, String persistenceId, long sequenceNr, int laterParts) {
        this.revision = revision;
        this.persistenceId = persistenceId;
        this.sequenceNr = sequenceNr;
        this.laterParts = laterParts;
    }

    /**
     * Reads the result of {@link #toString}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static SliceOffset parse(String text) {
        var fields = TEXT.matcher(text);
        if (!fields.matches()) {
            throw new IllegalArgumentException("expected REVISION:SEQUENCE_NUMBER:PERSISTENCE_ID, not " + text);
        }
        var laterParts = fields.group(3);
        return new SliceOffset(
                Long.parseLong(fields.group(1)),
                fields.group(4),
                Long.parseLong(fields.group(2)),
                laterParts == null ? 0 : Integer.parseInt(laterParts));
    }

    static SliceOffset of(Offset offset) {
        if (offset instanceof SliceOffset sliceOffset) return sliceOffset;
        if (offset.equals(Offset.noOffset())) return START;
        throw new IllegalArgumentException(
                "an offset of a query by slices must be a SliceOffset, a TimestampOffset or NoOffset, not " + offset);
    }

    /** The store's revision at which the event was committed. */
    public long revision() {
        return revision;
    }

    /** The persistence ID of the event. */
    public String persistenceId() {
        return persistenceId;
    }

    /** The sequence number of the event. */
    public long sequenceNr() {
        return sequenceNr;
    }

    /** The part of the persistence ID before Pekko's default separator; empty if there is no separator. */
    String entityType() {
        return persistenceId.substring(0, Math.max(0, persistenceId.indexOf('|')));
    }

    /** Projections of two entity types that share a name would otherwise skip each other's events. */
    void checkEntityType(String expected) {
        if (revision > 0 && !entityType().equals(expected)) {
            throw new IllegalArgumentException("the offset " + this + " is not of the entity type " + expected
                    + "; each entity type needs its own projection name");
        }
    }

    boolean isAfter(SliceOffset other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(SliceOffset other) {
        return ORDER.compare(this, other);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SliceOffset offset && compareTo(offset) == 0;
    }

    @Override
    public int hashCode() {
        return Objects.hash(revision, persistenceId, sequenceNr, laterParts);
    }

    @Override
    public String toString() {
        return revision + ":" + sequenceNr + (laterParts == 0 ? "" : "-" + laterParts) + ":" + persistenceId;
    }

    /**
     * Serializes the text form, for offset stores that use Pekko's serialization. It is bound in
     * {@code reference.conf}.
     */
    public static final class Serializer extends SerializerWithStringManifest {
        /** The letters "actd" in ASCII. */
        private static final int IDENTIFIER = 0x61637464;

        /** Called by Pekko. */
        public Serializer() {}

        @Override
        public int identifier() {
            return IDENTIFIER;
        }

        @Override
        public String manifest(Object offset) {
            return "S";
        }

        @Override
        public byte[] toBinary(Object offset) {
            return offset.toString().getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public Object fromBinary(byte[] bytes, String manifest) {
            return parse(new String(bytes, StandardCharsets.UTF_8));
        }
    }
}
