package io.actd.node.flag;

import com.google.common.io.Resources;
import io.actd.extensions.Extension;
import io.actd.node.extension.Extensions;
import io.actd.protocol.Suggestions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** All flags, loaded from {@code flags.table}, whose header explains the notation. Immutable. */
public final class FlagTable {
    /** What a name on the command line refers to. */
    public sealed interface Name {
        /** Returns the name without dashes. */
        String name();

        /** Returns the type of the value that this name takes. */
        default FlagType type() {
            return switch (this) {
                case Current(var flag) -> flag.type();
                case DeprecatedFlag(var old, var flag) -> flag.type();
                case DeprecatedGate ignored -> FlagType.of("bool");
                case Removed ignored -> FlagType.of("string");
            };
        }

        /** The current name of a flag. */
        record Current(Flag flag) implements Name {
            @Override
            public String name() {
                return flag.name();
            }
        }

        /** A deprecated name of a flag (spec OP-9). */
        record DeprecatedFlag(String name, Flag flag) implements Name {}

        /** A deprecated flag that became a feature gate (spec OP-9). */
        record DeprecatedGate(String name, FeatureGate gate) implements Name {}

        /** A deprecated flag that has no successor and no effect (spec OP-9). */
        record Removed(String name) implements Name {}
    }

    private final List<Extension> extensions;
    private final Map<String, List<Flag>> groups = new LinkedHashMap<>();
    private final Map<String, Flag> flags = new LinkedHashMap<>();
    private final Map<String, Name> names = new LinkedHashMap<>();

    /** Returns the flags of the core and of all extensions. */
    public static FlagTable load() {
        return load(Extensions.ALL);
    }

    /** Returns the flags of the core and of these extensions. */
    public static FlagTable load(List<Extension> extensions) {
        var lines = new ArrayList<>(linesOf(FlagTable.class));
        for (var extension : extensions) lines.addAll(linesOf(extension.getClass()));
        return new FlagTable(lines, extensions);
    }

    private static List<String> linesOf(Class<?> owner) {
        try {
            var resource = owner.getResource("flags.table");
            return resource == null ? List.of() : Resources.readLines(resource, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private FlagTable(List<String> lines, List<Extension> extensions) {
        this.extensions = extensions;
        var group = new ArrayList<Flag>();
        for (var line : lines) {
            if (line.isBlank() || line.startsWith("#")) continue;
            if (line.startsWith("[")) {
                group = new ArrayList<>();
                groups.put(line.substring(1, line.length() - 1), group);
            } else if (line.contains("=>")) {
                var named = parseDeprecatedName(line, flags);
                names.put(named.name(), named);
            } else {
                var flag = flag(line);
                group.add(flag);
                flags.put(flag.name(), flag);
                names.put(flag.name(), new Name.Current(flag));
            }
        }
    }

    private static Flag flag(String line) {
        var cells = line.split("\\|", 5);
        var support = Flag.Support.valueOf(cells[3].trim().toUpperCase(Locale.ROOT));
        return new Flag(cells[0].trim(), FlagType.of(cells[1].trim()), cells[2].trim(), support, cells[4].trim());
    }

    private static Name parseDeprecatedName(String line, Map<String, Flag> flags) {
        var arrow = line.indexOf("=>");
        var old = line.substring(0, arrow).trim();
        var target = line.substring(arrow + 2).trim();
        if (target.equals("none")) return new Name.Removed(old);
        if (target.startsWith("gate ")) return new Name.DeprecatedGate(old, FeatureGate.valueOf(target.substring(5)));
        return new Name.DeprecatedFlag(old, Objects.requireNonNull(flags.get(target), target));
    }

    /** Looks up a current or deprecated name, given without dashes. */
    public Optional<Name> find(String name) {
        return Optional.ofNullable(names.get(name));
    }

    /**
     * Returns the flag with this current name.
     *
     * @throws IllegalArgumentException if there is none
     */
    public Flag get(String name) {
        var flag = flags.get(name);
        if (flag == null) throw new IllegalArgumentException("no flag " + name);
        return flag;
    }

    /** Returns the names of the visible flags that may have been meant by an unknown name. */
    List<String> similarNames(String unknown) {
        var name = unknown.replace('_', '-');
        var visible = groups.entrySet().stream()
                .filter(group -> !group.getKey().equals("-"))
                .flatMap(group -> group.getValue().stream().map(Flag::name))
                // Two edits turn a short word into an unrelated one, such as "port" into "cors".
                .filter(flag -> name.length() > 5 || flag.regionMatches(true, 0, name, 0, 1))
                .toList();
        return Suggestions.similar(name, visible);
    }

    List<Extension> extensions() {
        return extensions;
    }

    /** Returns all flags in table order, including hidden ones. */
    public Collection<Flag> flags() {
        return flags.values();
    }

    /** Returns all accepted names, including deprecated ones. */
    public Collection<String> names() {
        return names.keySet();
    }

    /** Returns the flags by {@code --help-all} section, in order. The section {@code -} is hidden. */
    public Map<String, List<Flag>> groups() {
        return groups;
    }
}
