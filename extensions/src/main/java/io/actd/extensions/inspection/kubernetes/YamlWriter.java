package io.actd.extensions.inspection.kubernetes;

import com.google.common.base.CharMatcher;
import com.google.protobuf.ByteString;
import java.io.BufferedWriter;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.emitter.Emitter;
import org.yaml.snakeyaml.events.DocumentEndEvent;
import org.yaml.snakeyaml.events.DocumentStartEvent;
import org.yaml.snakeyaml.events.ImplicitTuple;
import org.yaml.snakeyaml.events.MappingEndEvent;
import org.yaml.snakeyaml.events.MappingStartEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.events.SequenceEndEvent;
import org.yaml.snakeyaml.events.SequenceStartEvent;
import org.yaml.snakeyaml.events.StreamStartEvent;
import org.yaml.snakeyaml.nodes.NodeId;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Writes a tree in kubectl's style, but does not fold long lines, which would break searches and diffs. The emitter
 * escapes control characters, so the text is safe for a terminal.
 */
record YamlWriter(Emitter emitter, DecodingBudget budget) {
    private static final Resolver RESOLVER = new Resolver();
    private static final ImplicitTuple NO_TAG = new ImplicitTuple(true, true);

    /** The booleans and numbers that only Go's YAML library knows. */
    private static final Pattern GO_SCALAR = Pattern.compile("[yYnN]|[-+]?(0o)?[0-9]++");

    /** The emitter would write these unescaped, as line breaks. */
    private static final CharMatcher UNICODE_BREAKS = CharMatcher.anyOf("\u0085\u2028\u2029");

    /** Returns the YAML text in UTF-8. */
    static ByteString write(Fields object, DecodingBudget budget) throws IOException {
        var yaml = ByteString.newOutput();
        var charged = new FilterOutputStream(yaml) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                budget.chargeText(length);
                yaml.write(bytes, offset, length);
            }
        };
        var options = new DumperOptions();
        options.setSplitLines(false);
        var text = new BufferedWriter(new OutputStreamWriter(charged, StandardCharsets.UTF_8));
        var emitter = new Emitter(text, options);
        emitter.emit(new StreamStartEvent(null, null));
        emitter.emit(new DocumentStartEvent(null, null, false, null, null));
        new YamlWriter(emitter, budget).node(object);
        emitter.emit(new DocumentEndEvent(null, null, false));
        text.flush();
        return yaml.toByteString();
    }

    private void node(@Nullable Object node) throws IOException {
        switch (node) {
            case Fields object -> {
                emitter.emit(new MappingStartEvent(null, null, true, null, null, FlowStyle.BLOCK));
                for (var field : object.entrySet()) {
                    node(field.getKey());
                    node(field.getValue());
                }
                emitter.emit(new MappingEndEvent(null, null));
            }
            case List<?> items -> {
                emitter.emit(new SequenceStartEvent(null, null, true, null, null, FlowStyle.BLOCK));
                for (var item : items) node(item);
                emitter.emit(new SequenceEndEvent(null, null));
            }
            case ByteString bytes -> {
                budget.chargeText(2 * bytes.size());
                node(Base64.getEncoder().encodeToString(bytes.toByteArray()));
            }
            case String text -> scalar(text, style(text));
            case Float number -> node(number.doubleValue());
            case Double number ->
                scalar(BigDecimal.valueOf(number).stripTrailingZeros().toPlainString(), ScalarStyle.PLAIN);
            case null, default -> scalar(String.valueOf(node), ScalarStyle.PLAIN);
        }
    }

    /**
     * Returns the style in which a text is read back as the same string. The emitter uses quotes instead if the text
     * does not allow the style.
     */
    private static ScalarStyle style(String text) {
        if (UNICODE_BREAKS.matchesAnyOf(text)) return ScalarStyle.DOUBLE_QUOTED;
        if (text.contains("\n")) return ScalarStyle.LITERAL;
        var tag = RESOLVER.resolve(NodeId.scalar, text, true);
        boolean readsAsString = (tag.equals(Tag.STR) || tag.equals(Tag.YAML))
                && !GO_SCALAR.matcher(text).matches();
        return readsAsString ? ScalarStyle.PLAIN : ScalarStyle.DOUBLE_QUOTED;
    }

    private void scalar(String text, ScalarStyle style) throws IOException {
        emitter.emit(new ScalarEvent(null, null, NO_TAG, text, null, null, style));
    }
}
