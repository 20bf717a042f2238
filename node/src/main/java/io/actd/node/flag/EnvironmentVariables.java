package io.actd.node.flag;

import com.google.common.collect.Maps;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.SavedText;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads flags from {@code ETCD_…} environment variables (spec OP-4, OP-5, OP-6). */
public final class EnvironmentVariables {
    private static final Logger log = LoggerFactory.getLogger(EnvironmentVariables.class);
    private static final String PREFIX = "ETCD_";
    /** Variables that are read elsewhere or meant for other tools. */
    private static final Set<String> KNOWN = Set.of("ETCD_CONFIG_FILE", "ETCD_UNSUPPORTED_ARCH", "ETCD_VERIFY");

    private EnvironmentVariables() {}

    /**
     * Sets every flag that has a non-empty variable.
     *
     * @throws ConfigException if a value is invalid
     * @throws ShadowedVariableException if the command line sets the same flag
     */
    public static void apply(FlagTable table, FlagValues settings, Map<String, String> environment)
            throws ConfigException, ShadowedVariableException {
        var byVariable = Maps.uniqueIndex(table.names(), EnvironmentVariables::variable);
        for (var entry : new TreeMap<>(Maps.transformValues(environment, SavedText::clean)).entrySet()) {
            var variable = entry.getKey();
            if (!variable.startsWith(PREFIX)
                    || KNOWN.contains(variable)
                    || entry.getValue().isEmpty()) {
                continue;
            }
            var name = byVariable.get(variable);
            if (name == null || variable.equals("ETCD_VERSION") || variable.equals("ETCD_HELP")) {
                var warning = log.atWarn()
                        .addKeyValue("environment-variable", variable + "=" + redact(variable, entry.getValue()));
                var similar = table.similarNames(variable.substring(PREFIX.length())).stream()
                        .map(EnvironmentVariables::variable)
                        .collect(Collectors.joining(" or "));
                if (name == null && !similar.isEmpty()) warning = warning.addKeyValue("did-you-mean", similar);
                warning.log("unrecognized environment variable");
            } else {
                applyVariable(settings, table.find(name).orElseThrow(), variable, entry.getValue());
            }
        }
    }

    private static void applyVariable(FlagValues settings, FlagTable.Name named, String variable, String value)
            throws ConfigException, ShadowedVariableException {
        if (settings.usedNames.contains(named)) {
            throw new ShadowedVariableException(variable + "=" + redact(variable, value));
        }
        try {
            settings.set(named, value);
        } catch (BadValueException e) {
            throw new ConfigException("invalid value \"" + value + "\" for " + variable + ": " + e.getMessage());
        }
        log.atInfo()
                .addKeyValue("variable-name", variable)
                .addKeyValue("variable-value", redact(variable, value))
                .log("recognized and used environment variable");
    }

    /**
     * Returns the value to log, which hides passwords, including those of other tools such as
     * {@code ETCD_ROOT_PASSWORD}.
     */
    private static String redact(String variable, String value) {
        return variable.endsWith("_PASSWORD") ? CommandLine.REDACTED : value;
    }

    public static String variable(String flagName) {
        return PREFIX + flagName.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
