package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.fuzzing.FuzzTarget;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;

/** An input is an unfinished, encrypted change file. It is read as it is, and as the message of a valid frame. */
class JournalFuzzTest extends FuzzTarget {
    private static final LogEnd END = new LogEnd(-1, 2, 300, 40, 40, 0xabcdef01L, 1_800_000_000_000L);

    @Override
    protected List<byte[]> seeds() {
        return List.of(journal(), journal(bytes("first")), journal(bytes("first"), new byte[40], new byte[0]));
    }

    @Override
    protected boolean accepts(byte[] input) {
        var enclosing = Journal.parse(journal(input));
        assertEquals(List.of(text(input)), messages(enclosing));
        assertEquals(END, enclosing.end());

        // A recorder that resumes cuts the file after its valid part.
        var whole = Journal.parse(input);
        var valid = Journal.parse(Arrays.copyOf(input, whole.validBytes()));
        assertFalse(valid.isCorrupt());
        assertEquals(messages(whole), messages(valid));
        assertEquals(whole.end(), valid.end());
        assertEquals(whole.validBytes(), valid.validBytes());
        return whole.validBytes() == input.length;
    }

    private static List<String> messages(Journal journal) {
        return journal.messages().stream().map(FuzzTarget::text).toList();
    }

    private static byte[] journal(byte[]... messages) {
        var file = new ByteArrayOutputStream();
        file.writeBytes(Journal.MAGIC);
        for (var message : messages) file.writeBytes(Journal.frame(END, message).array());
        return file.toByteArray();
    }
}
