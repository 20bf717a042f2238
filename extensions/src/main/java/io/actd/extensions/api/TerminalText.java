package io.actd.extensions.api;

import org.jspecify.annotations.Nullable;

/**
 * An argument of a log event that says what a person at a terminal sees in its place. All other log formats ignore it.
 *
 * @param text null for the event's own message and fields
 */
public record TerminalText(@Nullable String text) {
    /** Shows an info event, which a terminal would otherwise omit. */
    public static final TerminalText SHOWN = new TerminalText(null);

    /** Omits a warning, which a terminal would otherwise show. */
    public static final TerminalText HIDDEN = new TerminalText("");
}
