package io.actd.node.flag;

import com.google.common.io.Resources;
import io.actd.extensions.Extensions;
import io.actd.extensions.api.Extension;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.protocol.Suggestions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** All flags, loaded from {@code flags.table}, whose header explains the notation. Immutable. */
public final class FlagTable {
    /**
     * A name on the command line, without dashes. A deprecated name may have no successor, and then no effect (spec
     * OP-9).
     *
     * @param flag the current name of the flag that it sets
     * @param gate the feature gate that it sets instead
     */
    public record Name(
            String name,
            FlagType type,
            @Nullable String flag,
            @Nullable FeatureGate gate) {
        boolean isDeprecated() {
            return !name.equals(flag);
        }
    }

    final List<Extension> extensions;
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
        var resource = owner.getResource("flags.table");
        if (resource == null) return List.of();
        return UncheckedIo.get(() -> Resources.readLines(resource, StandardCharsets.UTF_8));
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
                var named = parseDeprecatedName(line);
                names.put(named.name(), named);
            } else {
                var flag = flag(line);
                group.add(flag);
                flags.put(flag.name(), flag);
                names.put(flag.name(), new Name(flag.name(), flag.type(), flag.name(), null));
            }
        }
    }

    private static Flag flag(String line) {
        var cells = line.split("\\|", 5);
        var support = Flag.Support.valueOf(cells[3].trim().toUpperCase(Locale.ROOT));
        return new Flag(cells[0].trim(), FlagType.of(cells[1].trim()), cells[2].trim(), support, cells[4].trim());
    }

    private Name parseDeprecatedName(String line) {
        var arrow = line.indexOf("=>");
        var old = line.substring(0, arrow).trim();
        var target = line.substring(arrow + 2).trim();
        if (target.equals("none")) return new Name(old, FlagType.of("string"), null, null);
        if (target.startsWith("gate ")) {
            return new Name(old, FlagType.of("bool"), null, FeatureGate.valueOf(target.substring(5)));
        }
        return new Name(old, get(target).type(), target, null);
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
