package io.actd.extensions.console;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.actd.protocol.PluginKeys;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.stream.Collectors;

/** The JavaScript module that exports each constant of {@link PluginKeys} under its name. */
final class LayoutModule {
    static final String NAME = "layout.js";

    private LayoutModule() {}

    /** Returns the source. It is sorted, so that all members give it the same ETag. */
    static String source() {
        return Arrays.stream(PluginKeys.class.getFields())
                .map(constant -> "export const " + constant.getName() + " = " + literal(constant) + ";\n")
                .sorted()
                .collect(Collectors.joining());
    }

    private static String literal(Field constant) {
        try {
            var value = constant.get(null);
            return value instanceof String text
                    ? '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"'
                    : String.valueOf(value);
        } catch (IllegalAccessException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }
}
