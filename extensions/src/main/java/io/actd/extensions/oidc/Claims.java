package io.actd.extensions.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.nimbusds.jwt.JWTClaimsSet;

/**
 * The claims of a genuine token, as the operator names them. A name is that of a claim at the top, or else a JSON
 * pointer (RFC 6901) if it begins with a slash, such as {@code /realm_access/roles}.
 */
record Claims(JsonNode all) {
    private static final ObjectMapper JSON = new ObjectMapper();

    static Claims of(JWTClaimsSet claims) {
        return new Claims(JSON.valueToTree(claims.toJSONObject()));
    }

    /**
     * Returns a claim, or a missing node. An email address counts only if the issuer has verified it, because many
     * issuers let their users enter any.
     */
    JsonNode get(String name) {
        boolean isEmail = name.equals("email") || name.equals("/email");
        if (isEmail && !all.path("email_verified").booleanValue()) return JSON.missingNode();
        return name.startsWith("/") ? all.at(name) : all.path(name);
    }

    /** Returns whether a claim is this value, or is a list that has it. */
    boolean has(String name, JsonNode value) {
        var claim = get(name);
        return claim.isArray() ? claim.valueStream().anyMatch(value::equals) : claim.equals(value);
    }
}
