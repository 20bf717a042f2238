package io.actd.statemachine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.auth.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Compares the union of permissions with checking each permission for each key (spec A-16). */
class KeyRangesTest {
    private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);

    /** All keys of up to three characters, including the zero byte, which forms the successor of a key. */
    private static final List<ByteString> KEYS = keys();

    private static List<ByteString> keys() {
        var letters = List.of(OPEN_END, ByteString.copyFromUtf8("a"), ByteString.copyFromUtf8("b"));
        var keys = new ArrayList<>(letters);
        for (int from = 0, length = 2; length <= 3; length++) {
            int to = keys.size();
            for (; from < to; from++) {
                for (var letter : letters) keys.add(keys.get(from).concat(letter));
            }
        }
        return keys;
    }

    private static ByteString any(Random random) {
        return KEYS.get(random.nextInt(KEYS.size()));
    }

    private static ByteString anyEnd(Random random) {
        return switch (random.nextInt(8)) {
            case 0 -> OPEN_END;
            case 1, 2 -> ByteString.EMPTY;
            default -> any(random);
        };
    }

    @Test
    void rangesTogether_coverWhatEachKeyIsCoveredBy() {
        var random = new Random(1);
        for (int round = 0; round < 20_000; round++) {
            var permissions = new ArrayList<Permission>();
            for (int i = random.nextInt(6); i > 0; i--) {
                permissions.add(Permission.newBuilder()
                        .setKey(any(random))
                        .setRangeEnd(anyEnd(random))
                        .build());
            }
            permissions.removeIf(one -> !isRange(one));
            var key = any(random);
            var end = anyEnd(random);
            var asked = KeyRange.of(key, end);
            // Between two keys of the list there may be others, which no permission ends at: longer by a zero byte.
            boolean all = covered(permissions, key)
                    && KEYS.stream()
                            .flatMap(one -> List.of(one, one.concat(OPEN_END)).stream())
                            .filter(asked::contains)
                            .allMatch(one -> covered(permissions, one))
                    && (!end.equals(OPEN_END)
                            || permissions.stream()
                                    .anyMatch(one -> one.getRangeEnd().equals(OPEN_END)));
            int split = random.nextInt(permissions.size() + 1);
            var roles = List.of(
                    KeyRanges.of(permissions.subList(0, split)),
                    KeyRanges.of(permissions.subList(split, permissions.size())));
            var user = new UserRanges(roles);
            for (int check = 0; check < 10; check++) { // before and after the roles are merged
                assertEquals(all, user.cover(key, end), () -> key + " to " + end + ": " + permissions);
            }
        }
    }

    private static boolean isRange(Permission one) {
        var end = one.getRangeEnd();
        return end.isEmpty()
                || end.equals(OPEN_END)
                || ByteString.unsignedLexicographicalComparator().compare(one.getKey(), end) < 0;
    }

    private static boolean covered(List<Permission> permissions, ByteString key) {
        return permissions.stream()
                .anyMatch(one -> KeyRange.of(one.getKey(), one.getRangeEnd()).contains(key));
    }
}
