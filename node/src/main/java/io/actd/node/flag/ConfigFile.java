package io.actd.node.flag;

import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.FlagSyntax;
import io.actd.extensions.api.SavedText;
import io.actd.protocol.Suggestions;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Reads the YAML file of {@code --config-file} (spec OP-7). Keys are flag names, except within the nested maps listed
 * below. As in etcd, keys are case-insensitive, the last of several equal keys counts, and only the first document is
 * read.
 */
public final class ConfigFile {
    private static final Logger log = LoggerFactory.getLogger(ConfigFile.class);

    /** The flag prefix of each nested map. The flag name is prefix + key, unless {@link #SPECIAL} lists the key. */
    private static final Map<String, String> PREFIXES = Map.of(
            "client-transport-security", "",
            "peer-transport-security", "peer-",
            "socket-options", "socket-",
            "discovery-config", "discovery-",
            "discovery-config.client", "discovery-",
            "discovery-config.client.secure", "discovery-",
            "discovery-config.client.auth", "discovery-");

    private static final Map<String, String> SPECIAL = Map.of(
            "client-transport-security.allowed-hostname", "client-cert-allowed-hostname",
            "client-transport-security.allowed-cn", "client-cert-allowed-cn",
            "peer-transport-security.allowed-hostname", "peer-cert-allowed-hostname",
            "peer-transport-security.allowed-cn", "peer-cert-allowed-cn",
            "peer-transport-security.skip-client-san-verification", "peer-skip-client-san-verification",
            "discovery-config.client.auth.username", "discovery-user");

    private static final Set<String> COMMAND_LINE_ONLY = Set.of(
            "client-crl-file",
            "peer-crl-file",
            "raft-read-timeout",
            "raft-write-timeout",
            "discovery-fallback",
            "config-file",
            "version",
            "help",
            "help-all",
            "h");

    /** An empty value of any other key selects the default. For these keys, an empty value has a meaning. */
    private static final Set<String> MAY_BE_EMPTY = Set.of("auth-token", "initial-cluster", "initial-cluster-token");

    /** White space after a key, and before a comment or line end. YAML allows tabs there, but SnakeYAML does not. */
    private static final Pattern SEPARATORS = Pattern.compile("(?m)(?<=^[ \\w-]{1,80}:)[ \t]+|[ \t]+(?=#|$)");

    private final FlagTable table;
    private final FlagValues settings;

    private ConfigFile(FlagTable table) {
        this.table = table;
        this.settings = new FlagValues(table);
    }

    /**
     * Reads flag values from the file. Unknown keys are ignored, with a warning if they resemble a known key.
     *
     * @throws ConfigException if the file cannot be read or a value has the wrong type
     */
    public static FlagValues read(FlagTable table, Path file) throws ConfigException {
        try {
            var text = SEPARATORS.matcher(SavedText.read(file)).replaceAll(match -> match.group()
                    .replace('\t', ' '));
            var documents = parser().loadAll(text).iterator();
            var root = documents.hasNext() ? documents.next() : null;
            var config = new ConfigFile(table);
            if (root != null && !(root instanceof Map)) {
                throw new ConfigException("config file " + file + ": a map of settings is expected");
            }
            if (root instanceof Map<?, ?> map) config.readMap("", map);
            if (!config.settings.isSet("advertise-client-urls")) {
                config.set(
                        "advertise-client-urls",
                        config.settings.defaultAdvertisedUrl("listen-client-urls", "advertise-client-urls"));
            }
            return config.settings;
        } catch (NoSuchFileException e) {
            throw new ConfigException("open " + file + ": no such file or directory");
        } catch (IOException | YAMLException e) {
            throw new ConfigException("config file " + file + ": " + e.getMessage());
        }
    }

    /**
     * Returns a parser that leaves scalars as text, because the flag's type decides what they mean: {@code 010} and
     * {@code no} are valid names.
     */
    private static Yaml parser() {
        var resolver = new Resolver() {
            @Override
            protected void addImplicitResolvers() {
                addImplicitResolver(Tag.MERGE, MERGE, "<");
                addImplicitResolver(Tag.NULL, NULL, "~nN\0");
                addImplicitResolver(Tag.NULL, EMPTY, null);
            }
        };
        var loading = new LoaderOptions();
        var dumping = new DumperOptions();
        return new Yaml(new SafeConstructor(loading), new Representer(dumping), dumping, loading, resolver);
    }

    private void readMap(String path, Map<?, ?> map) throws ConfigException {
        for (var entry : map.entrySet()) {
            var key = path + String.valueOf(entry.getKey()).toLowerCase(Locale.ROOT);
            var value = entry.getValue();
            if (value instanceof Map<?, ?> nested) {
                if (PREFIXES.containsKey(key)) readMap(key + ".", nested);
                else warnIfMisspelled(key, Suggestions.similar(key, PREFIXES.keySet()));
            } else if (value != null) {
                if (table.find(flagName(key)).isPresent()) set(key, value);
                else warnIfMisspelled(key, similarKeys(path, key));
            }
        }
    }

    /**
     * Returns the known keys that resemble an unknown one.
     *
     * @param path the names of the enclosing maps, each followed by a dot
     */
    private List<String> similarKeys(String path, String key) {
        var prefix = flagName(path);
        var regular = table.similarNames(flagName(key)).stream()
                .filter(name -> name.startsWith(prefix) && !COMMAND_LINE_ONLY.contains(name))
                .map(name -> path + name.substring(prefix.length()));
        return Stream.concat(regular, Suggestions.similar(key, SPECIAL.keySet()).stream())
                .toList();
    }

    /**
     * Warns about an unknown key that resembles a known one. Other unknown keys get no warning, because etcd's sample
     * file has some.
     */
    private static void warnIfMisspelled(String key, List<String> similar) {
        if (similar.isEmpty()) return;
        log.atWarn()
                .addKeyValue("key", key)
                .addKeyValue("did-you-mean", String.join(" or ", similar))
                .log("ignored an unknown key in the configuration file");
    }

    private void set(String key, Object value) throws ConfigException {
        var name = flagName(key);
        var known = table.find(name);
        if (COMMAND_LINE_ONLY.contains(name) || known.isEmpty()) return;
        var text = text(known.get(), value);
        if (text.isEmpty() && !MAY_BE_EMPTY.contains(name)) return;
        try {
            settings.set(known.get(), text);
        } catch (BadValueException e) {
            if (name.equals("initial-cluster-state")) {
                throw new ConfigException("unexpected clusterState \"" + text + "\"");
            }
            throw new ConfigException("config file: invalid value \"" + text + "\" for " + key + ": " + e.getMessage());
        }
    }

    private static String flagName(String key) {
        var special = SPECIAL.get(key);
        if (special != null) return special;
        var dot = key.lastIndexOf('.');
        return dot < 0 ? key : PREFIXES.getOrDefault(key.substring(0, dot), "") + key.substring(dot + 1);
    }

    /** Converts a value to the syntax of the command line. Durations may be nanoseconds, as in etcd. */
    private static String text(FlagTable.Name named, Object value) {
        if (value instanceof Collection<?> list) {
            return list.stream().map(String::valueOf).collect(Collectors.joining(","));
        }
        var text = String.valueOf(value);
        if (named.name().equals("auto-compaction-retention") && !text.matches("\\d+")) {
            return integer(text).orElse(text);
        }
        return switch (named.type().kind()) {
            case INT, UINT -> integer(text).orElse(text);
            case DURATION -> integer(text).map(nanos -> nanos + "ns").orElse(text);
            case BOOL ->
                switch (text.toLowerCase(Locale.ROOT)) {
                    case "y", "yes", "on" -> "true";
                    case "n", "no", "off" -> "false";
                    default -> text;
                };
            case STRING, URLS, URL_MAP, LIST, GATES, CHOICE -> text;
        };
    }

    /** Returns the decimal form of a whole number in any YAML notation, including {@code 8e+09} and {@code 100.0}. */
    private static Optional<String> integer(String text) {
        var digits = text.replace("_", "");
        try {
            return Optional.of(FlagSyntax.parseInteger(digits).toString());
        } catch (BadValueException notAnInteger) {
            try {
                return Optional.of(Long.toString(new BigDecimal(digits).longValueExact()));
            } catch (NumberFormatException | ArithmeticException notAWholeNumber) {
                return Optional.empty();
            }
        }
    }
}
