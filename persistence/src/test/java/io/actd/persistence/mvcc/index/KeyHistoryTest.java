package io.actd.persistence.mvcc.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The worked example of {@link KeyHistory}. */
final class KeyHistoryTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final KeyIndex index = new KeyIndex(KeyNode.Leaf.EMPTY);
    private final KeyHistory created = put(2, 0);
    private final KeyHistory updated = put(5, 0);
    private final KeyHistory history;

    KeyHistoryTest() {
        index.delete(KEY.toByteArray(), 7, 0);
        history = put(9, 3);
    }

    private KeyHistory put(long main, int sub) {
        index.put(KEY, main, sub, ByteString.EMPTY, 0);
        return Objects.requireNonNull(index.get(KEY.toByteArray()));
    }

    @Test
    void recreatedKey_restartsCreateRevisionAndVersion() {
        assertEquals("2.0 5.0 7.0t 9.3", text(history));
        assertEquals(9, history.createRevision);
        assertEquals(1, history.version);
        assertEquals(2, updated.createRevision);
        assertEquals(2, updated.version);
    }

    @Test
    void find_givesNewestChangeAtOrBelow() {
        int[] expected = {-1, -1, 0, 0, 0, 1, 1, 2, 2, 3, 3};
        for (int revision = 0; revision < expected.length; revision++) {
            assertEquals(expected[revision], history.find(revision), "at " + revision);
        }
    }

    @Test
    void compacted_keepsOnlyReadableChanges() {
        assertSame(history, history.compacted(1));
        assertSame(history, history.compacted(4));
        assertEquals("5.0 7.0t 9.3", text(history.compacted(6)));
        assertEquals("9.3", text(history.compacted(7)));
        assertEquals("9.3", text(history.compacted(8)));
        assertEquals("9.3", text(history.compacted(100)));
        assertNull(created.deleted(3, 0).compacted(3));
    }

    @Test
    void olderHistory_doesNotSeeLaterChanges() {
        var before = put(11, 0);
        var after = put(12, 0);
        assertEquals("2.0 5.0 7.0t 9.3 11.0", text(before));
        assertEquals("2.0 5.0 7.0t 9.3 11.0 12.0", text(after));
    }

    private static String text(@Nullable KeyHistory history) {
        if (history == null) return "";
        var text = new StringBuilder();
        for (int i = 0; i < history.size(); i++) {
            text.append(history.main(i)).append('.').append(history.sub(i));
            text.append(history.isTombstone(i) ? "t " : " ");
        }
        return text.toString().strip();
    }
}
