package io.actd.extensions.oidc;

import static com.google.common.base.Preconditions.checkArgument;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/** The operator's rules for the roles of a token. The text of a claim never becomes the name of a role. Immutable. */
record RoleMapping(List<Rule> rules) {
    /** Gives a role to the tokens that have all of these claims; there is at least one. */
    record Rule(String role, Map<String, JsonNode> claims) {
        boolean matches(Claims token) {
            return claims.entrySet().stream().allMatch(claim -> token.has(claim.getKey(), claim.getValue()));
        }
    }

    /**
     * Parses a YAML list of rules such as {@code {role: app, claims: {groups: developers}}}.
     *
     * @throws IllegalArgumentException with a message for the operator
     */
    static RoleMapping parse(String yaml) {
        if (!(load(yaml) instanceof List<?> entries)) {
            throw new IllegalArgumentException("it must be a list of rules, or [] for none");
        }
        var rules = new ArrayList<Rule>();
        for (var entry : entries) rules.add(rule(entry, rules.size() + 1));
        return new RoleMapping(List.copyOf(rules));
    }

    private static Object load(String yaml) {
        var options = new LoaderOptions();
        options.setAllowDuplicateKeys(false); // the first of two conditions would be dropped
        try {
            return new Yaml(new SafeConstructor(options)).load(yaml);
        } catch (YAMLException e) {
            throw new IllegalArgumentException("it is not valid YAML: " + e.getMessage(), e);
        }
    }

    private static Rule rule(Object entry, int number) {
        if (!(entry instanceof Map<?, ?> fields) || !fields.keySet().equals(Set.of("role", "claims"))) {
            throw new IllegalArgumentException("rule " + number + " must have exactly the fields role and claims");
        }
        if (!(fields.get("role") instanceof String role) || role.isEmpty()) {
            throw new IllegalArgumentException("the role of rule " + number + " must be one name");
        }
        if (!(fields.get("claims") instanceof Map<?, ?> given) || given.isEmpty()) {
            throw new IllegalArgumentException(
                    "the claims of rule " + number + " must map at least one name to a value");
        }
        var claims = new HashMap<String, JsonNode>();
        given.forEach((name, value) -> {
            checkArgument(name instanceof String, "rule %s must put the name %s in quotes", number, name);
            var expected =
                    switch (value) {
                        case String text when !text.isEmpty() -> TextNode.valueOf(text);
                        case Boolean truth -> BooleanNode.valueOf(truth);
                        case null, default ->
                            throw new IllegalArgumentException("the claim " + name + " of rule " + number
                                    + " must be one text, true or false: put a number in quotes");
                    };
            claims.put(name.toString(), expected);
        });
        return new Rule(role, Map.copyOf(claims));
    }

    /** Returns the roles of all rules that match, in ascending order. */
    List<String> rolesOf(Claims token) {
        return rules.stream()
                .filter(rule -> rule.matches(token))
                .map(Rule::role)
                .distinct()
                .sorted()
                .toList();
    }
}
