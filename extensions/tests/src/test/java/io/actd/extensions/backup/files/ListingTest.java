package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.backup.files.Listing.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class ListingTest {
    private static List<String> list(IntFunction<Page<String, Integer>> server) {
        var entries = new ArrayList<String>();
        Listing.<String, Integer>forEach(token -> server.apply(token == null ? 0 : token), entries::add);
        return entries;
    }

    private static void assertFails(String reason, IntFunction<Page<String, Integer>> server) {
        var error = assertThrows(IllegalStateException.class, () -> list(server));
        assertTrue(error.getMessage().endsWith(reason), error::getMessage);
    }

    @Test
    void emptyAndOverlappingPages_giveEachEntryOnce() {
        List<Page<String, Integer>> pages = List.of(
                new Page<>(List.of("a", "b"), true, 1),
                new Page<>(List.of(), true, 2),
                new Page<>(List.of("b", "c"), null, 3),
                new Page<>(List.of("c"), false, 3));
        assertEquals(List.of("a", "b", "c"), list(pages::get));
    }

    @Test
    void listingThatCannotEnd_fails() {
        assertFails("sends no token for the next page", token -> new Page<>(List.of("a"), true, null));
        assertFails("repeats a token", token -> new Page<>(List.of("a" + token), true, (token + 1) % 3));
        assertFails("repeats a page", token -> new Page<>(List.of("a"), true, token + 1));
        assertFails("sends only empty pages", token -> new Page<>(List.of(), true, token + 1));
    }
}
