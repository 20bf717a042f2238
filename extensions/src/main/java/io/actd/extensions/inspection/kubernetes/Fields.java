package io.actd.extensions.inspection.kubernetes;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An object of the tree. Its keys are in kubectl's order: punctuation, then numbers by their value, then letters. */
final class Fields extends TreeMap<String, @Nullable Object> {
    Fields() {
        super(Fields::compare);
    }

    /** Returns the value of a field that is a string, and otherwise the empty string. */
    String text(String name) {
        return get(name) instanceof String text ? text : "";
    }

    /** Returns the value of a field that is an integer, and otherwise 0. */
    long integer(String name) {
        return get(name) instanceof Long number ? number : 0;
    }

    /** Returns the value of a field that is an object, and otherwise a detached empty object. */
    Fields object(String name) {
        return get(name) instanceof Fields object ? object : new Fields();
    }

    private static int compare(String a, String b) {
        int at = 0;
        while (at < a.length() && at < b.length() && a.charAt(at) == b.charAt(at)) at++;
        if (at == a.length() || at == b.length()) return a.length() - b.length();
        int end = at;
        while (isDigit(a, end) && isDigit(b, end)) end++;
        if (isDigit(a, end - 1) && isDigit(a, end) != isDigit(b, end)) return isDigit(a, end) ? 1 : -1;
        int byClass = rank(a, at) - rank(b, at);
        return byClass != 0 ? byClass : a.charAt(at) - b.charAt(at);
    }

    private static int rank(String text, int at) {
        return isDigit(text, at) ? 1 : Character.isLetter(text.charAt(at)) ? 2 : 0;
    }

    private static boolean isDigit(String text, int at) {
        return at >= 0 && at < text.length() && Character.isDigit(text.charAt(at));
    }
}
