package io.actd.extensions.backup.files;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads all pages of a listing of S3, or fails. The paginators of the SDK end silently at a truncated page without a
 * token, and follow a repeated token forever.
 */
final class Listing {
    /** S3 sends empty pages while it skips deleted objects, so only very many in a row count as a fault. */
    static final int MAX_EMPTY_PAGES = 10_000;

    /**
     * One response.
     *
     * @param truncated null if the server does not say it
     * @param next the token of the following page; null if the server has sent none
     */
    record Page<E, T>(
            List<E> entries,
            @Nullable Boolean truncated,
            @Nullable T next) {
        private boolean isLast() {
            return truncated == null ? next == null : !truncated;
        }
    }

    private Listing() {}

    /**
     * Passes each entry to the action once.
     *
     * @param request returns the page for a token, and the first page for null
     * @throws IllegalStateException if the server does not lead to the last page
     */
    static <E, T> void forEach(Function<@Nullable T, Page<E, T>> request, Consumer<E> action) {
        Set<E> entries = new HashSet<>();
        Set<T> tokens = new HashSet<>();
        int emptyPages = 0;
        for (T token = null; ; ) {
            var page = request.apply(token);
            int known = entries.size();
            for (var entry : page.entries()) {
                if (entries.add(entry)) action.accept(entry);
            }
            if (page.isLast()) return;
            token = page.next();
            if (token == null) throw incomplete("sends no token for the next page");
            if (!tokens.add(token)) throw incomplete("repeats a token");
            emptyPages = page.entries().isEmpty() ? emptyPages + 1 : 0;
            if (emptyPages == 0 && entries.size() == known) throw incomplete("repeats a page");
            if (emptyPages > MAX_EMPTY_PAGES) throw incomplete("sends only empty pages");
        }
    }

    private static IllegalStateException incomplete(String fault) {
        return new IllegalStateException("the server says that its listing is truncated, but " + fault);
    }
}
