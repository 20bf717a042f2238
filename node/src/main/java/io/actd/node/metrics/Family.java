package io.actd.node.metrics;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Instruments of one name, told apart by labels. Ask for an instrument once and keep it. */
public final class Family<I> {
    // Clients and peers choose some label values, and must not fill the memory with them.
    static final int MOST_INSTRUMENTS = 2000;
    static final int MOST_LABEL_CHARS = 512;

    private final String name;
    private final String help;
    private final String type;
    private final String[] labelNames;
    private final Supplier<? extends I> factory;
    private final Map<List<String>, I> members = new ConcurrentHashMap<>();

    Family(String name, String help, String type, Supplier<? extends I> factory, String... labelNames) {
        this.name = name;
        this.help = help;
        this.type = type;
        this.labelNames = labelNames;
        this.factory = factory;
    }

    /** The instrument with these label values; it exists from the first call on. Beyond the limits, it is not shown. */
    public I with(String... labelValues) {
        if (labelValues.length != labelNames.length) throw new IllegalArgumentException(name + " label count");
        var labels = List.of(labelValues);
        var known = members.get(labels);
        if (known != null) return known;
        if (labels(labels).length() > MOST_LABEL_CHARS || members.size() >= MOST_INSTRUMENTS) return factory.get();
        return members.computeIfAbsent(labels, any -> factory.get());
    }

    /** Forgets the instrument with these label values. */
    void remove(String... labelValues) {
        members.remove(List.of(labelValues));
    }

    private String labels(List<String> values) {
        var out = new StringBuilder();
        for (var i = 0; i < values.size(); i++) {
            if (i > 0) out.append(',');
            var escaped =
                    values.get(i).replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
            out.append(labelNames[i]).append("=\"").append(escaped).append('"');
        }
        return out.toString();
    }

    String name() {
        return name;
    }

    void write(StringBuilder out) {
        if (members.isEmpty()) return;
        out.append("# HELP ").append(name).append(' ').append(help).append('\n');
        out.append("# TYPE ").append(name).append(' ').append(type).append('\n');
        var sorted = new TreeMap<String, I>();
        members.forEach((values, instrument) -> sorted.put(labels(values), instrument));
        sorted.forEach((labels, instrument) -> ((Instrument) instrument).write(out, name, labels));
    }
}
