package io.actd.grpc.recorded;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.actd.grpc.Json;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Placeholders {@code "{{word}}"} for values that differ in each run. A placeholder keeps the first value it matched.
 */
final class Placeholders {
    private static final Pattern WORD = Pattern.compile("\\{\\{(\\w+)}}");

    private final Map<String, String> known = new HashMap<>();

    void bind(String word, String value) {
        known.put(word, value);
    }

    /** Replaces all bound placeholders in the text. */
    String fill(String text) {
        return WORD.matcher(text)
                .replaceAll(match ->
                        java.util.regex.Matcher.quoteReplacement(known.getOrDefault(match.group(1), match.group())));
    }

    /** Whether the response matches the recorded one. Binds new placeholders as it goes. */
    boolean match(JsonNode recorded, JsonNode response) {
        if (recorded.isTextual()) {
            var word = WORD.matcher(recorded.asText());
            if (word.matches()) return match(word.group(1), response);
        }
        if (recorded instanceof ObjectNode fields && response instanceof ObjectNode given) {
            for (var name : Json.fieldNames(given)) {
                if (!fields.has(name)) return false;
            }
            for (var name : Json.fieldNames(fields)) {
                boolean any = fields.get(name).toString().equals("\"{{any}}\"");
                if (!any && (!given.has(name) || !match(fields.get(name), given.get(name)))) return false;
            }
            return true;
        }
        if (recorded instanceof ArrayNode items && response instanceof ArrayNode given) {
            if (items.size() != given.size()) return false;
            for (int i = 0; i < items.size(); i++) {
                if (!match(items.get(i), given.get(i))) return false;
            }
            return true;
        }
        return recorded.equals(response);
    }

    private boolean match(String word, JsonNode response) {
        if (response.isContainerNode() || response.isNull()) return word.equals("any");
        var value = response.asText();
        return switch (word) {
            case "any", "any_string" -> true;
            case "any_number" -> value.matches("-?\\d+(\\.\\d+)?");
            default -> value.equals(known.computeIfAbsent(word, first -> value));
        };
    }
}
