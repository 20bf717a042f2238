package io.actd.extensions.backup.files;

import com.google.common.hash.Hashing;
import io.actd.extensions.backup.LogPages;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.statemachine.AppliedLog;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Where the log in an encrypted change file ends. It is stored without encryption, so that a recorder can resume
 * without a private key. It reveals neither keys nor values.
 *
 * @param index of the last log entry
 * @param revision the highest revision that the file is known to include
 * @param appliedRevision that of the last page
 * @param entryMark the {@link #mark} of the last entry; 0 if the file has no entry
 * @param millis the time of the last record, since the epoch
 */
public record LogEnd(
        long clusterId,
        long incarnation,
        long index,
        long revision,
        long appliedRevision,
        long entryMark,
        long millis) {
    /** A regular expression for {@link #text}. */
    static final String FORM = "[0-9a-f]{1,16}(?:-[0-9a-f]{1,16}){6}";

    /** Returns the end of a file that has no record yet. */
    static LogEnd before(ChangeFile file) {
        return new LogEnd(0, 0, 0, file.firstRevision() - 1, 0, 0, 0);
    }

    /** Returns the end of the file after one more record. */
    LogEnd after(ChangeRecord record) {
        if (!(record.message() instanceof ReadLogResponse page)) {
            return new LogEnd(clusterId, incarnation, index, revision, appliedRevision, entryMark, record.millis());
        }
        return new LogEnd(
                page.getHeader().getClusterId(),
                page.getIncarnation(),
                LogPages.lastIndex(page),
                Math.max(revision, page.getAppliedRevision()),
                page.getAppliedRevision(),
                page.getEntriesCount() == 0
                        ? entryMark
                        : mark(page.getEntriesList().getLast()),
                record.millis());
    }

    /**
     * Tells an entry from another one with the same index, by its term, its time and the ID of its proposal. A hash of
     * the whole entry would let anybody test guesses of a value.
     */
    public static long mark(ReadLogResponse.Entry entry) {
        var hasher = Hashing.sha256().newHasher().putLong(entry.getTerm());
        if (!entry.getConfChange()) {
            var command = AppliedLog.decode(entry.getPayload().toByteArray());
            hasher.putLong(command.getUnixMillis()).putLong(command.getHeader().getID());
        }
        return Integer.toUnsignedLong(hasher.hash().asInt());
    }

    /** Returns an empty page that ends here. */
    public ReadLogResponse page() {
        return ReadLogResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setClusterId(clusterId))
                .setIncarnation(incarnation)
                .setAfterIndex(index)
                .setAppliedRevision(appliedRevision)
                .build();
    }

    /** Returns the components in hexadecimal, separated by hyphens. */
    String text() {
        return LongStream.of(clusterId, incarnation, index, revision, appliedRevision, entryMark, millis)
                .mapToObj(Long::toHexString)
                .collect(Collectors.joining("-"));
    }

    /** Parses a text that matches {@link #FORM}. */
    static LogEnd parse(String text) {
        long[] numbers = Arrays.stream(text.split("-"))
                .mapToLong(number -> Long.parseUnsignedLong(number, 16))
                .toArray();
        return new LogEnd(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4], numbers[5], numbers[6]);
    }
}
