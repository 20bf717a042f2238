package io.actd.actors;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Responses are matched by request ID, so no two requests may share one. */
class RequestIdGeneratorTest {
    private static final long MEMBER = 0x8e9e05c52164694dL;
    private static final long START = 1_795_258_125_000L;
    private static final int MANY = 10_000;

    private final Set<Long> seen = new HashSet<>();

    private void draw(RequestIdGenerator ids) {
        for (int i = 0; i < MANY; i++) assertTrue(seen.add(ids.next()));
    }

    // Spec FM-41: requests that an earlier process left in the log must not be mistaken for this one's.
    @Test
    void restartedMember_repeatsNoId() {
        draw(new RequestIdGenerator(MEMBER, START));
        draw(new RequestIdGenerator(MEMBER, START + 1_000));
    }

    // spec FM-41
    @Test
    void membersStartedTogether_shareNoId() {
        draw(new RequestIdGenerator(MEMBER, START));
        draw(new RequestIdGenerator(MEMBER + 1, START));
    }
}
