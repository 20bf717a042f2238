package io.actd.extensions.api;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The values of a member's flags. Names have no leading dashes. Reading a flag that is not declared is a programming
 * error.
 */
public interface Flags {
    /** Returns whether the core or an extension declares this flag. */
    boolean isDeclared(String name);

    /** Returns whether the flag was set explicitly, even to its default. */
    boolean isSet(String name);

    /** Returns whether the flag has its default value, whether or not it was set. */
    boolean isDefault(String name);

    /** Returns the unparsed value, or the default. */
    String text(String name);

    /** Returns the value unless it is the empty string. */
    Optional<String> optional(String name);

    /** Returns the value of a {@code bool} flag. */
    boolean bool(String name);

    /** Returns the value of an {@code int} or {@code uint} flag. */
    long number(String name);

    /** Returns the value of a {@code duration} flag. It may be negative. */
    Duration duration(String name);

    /** Returns the comma-separated elements, trimmed. */
    List<String> list(String name);

    /** Returns the value of a {@code urls} flag, sorted and without duplicates; empty if the value is empty. */
    default List<Url> urls(String name) {
        try {
            return text(name).isEmpty() ? List.of() : Url.parseList(text(name));
        } catch (BadValueException e) {
            throw new IllegalStateException("--" + name + " was not checked", e);
        }
    }

    /**
     * Returns the URLs in a flag such as {@code --initial-cluster}, by member name; empty if the value is empty.
     *
     * @throws IllegalArgumentException if the value is malformed
     */
    default Map<String, List<Url>> urlMap(String name) {
        try {
            return Url.parseMap(text(name));
        } catch (BadValueException e) {
            throw new IllegalArgumentException("--" + name + " is malformed: " + e.getMessage(), e);
        }
    }
}
