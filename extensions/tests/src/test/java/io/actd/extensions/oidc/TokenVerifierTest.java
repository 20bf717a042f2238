package io.actd.extensions.oidc;

import static io.actd.extensions.oidc.TestIssuer.sign;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import io.actd.extensions.oidc.InvalidTokenException.Reason;
import io.actd.requests.ExternalTokens.Accepted;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TokenVerifierTest {
    private static final String ISSUER = "https://issuer.invalid";
    private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
    private static final JWK KEY = TestIssuer.newKey();
    private static final RoleMapping MAPPING = RoleMapping.parse("""
            - {role: app, claims: {groups: developers}}
            - {role: deploy, claims: {/kubernetes.io/namespace: ci, protected: true}}
            - {role: root, claims: {email: ann@example.com}}
            """);

    private String userClaim = "sub";
    private JWKSet keys = new JWKSet(KEY).toPublicJWKSet();

    private static JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer(ISSUER)
                .audience(List.of("other", "actd"))
                .subject("ann")
                .claim("groups", List.of("root", "developers"))
                .expirationTime(inSeconds(60));
    }

    private static Date inSeconds(long seconds) {
        return Date.from(NOW.plusSeconds(seconds));
    }

    private Accepted verify(String token) throws InvalidTokenException {
        var settings = new OidcSettings(
                ISSUER,
                Set.of("actd"),
                Path.of("unused"),
                userClaim,
                Set.of(JWSAlgorithm.RS256, JWSAlgorithm.ES256),
                Duration.ofSeconds(30),
                null,
                null,
                null,
                Duration.ofMinutes(5),
                null);
        return new TokenVerifier(settings).verify(token, keys, MAPPING, NOW.toEpochMilli());
    }

    private Accepted verify(JWTClaimsSet.Builder claims) throws InvalidTokenException {
        return verify(sign(claims, KEY));
    }

    private void assertRejected(Reason reason, String token) {
        assertEquals(reason, assertThrows(InvalidTokenException.class, () -> verify(token)).reason);
    }

    private void assertRejected(Reason reason, JWTClaimsSet.Builder claims) {
        assertRejected(reason, sign(claims, KEY));
    }

    @Test
    void userAndGroupNamedRoot_getOnlyThePrefixAndTheMappedRoles() throws Exception {
        var accepted = verify(claims().subject("root").claim("roles", List.of("root")));

        assertEquals("oidc:root", accepted.user());
        assertEquals(List.of("app"), accepted.roles());
        assertEquals(ISSUER, accepted.issuer());
        assertRejected(Reason.ROLE, claims().subject("root").claim("groups", List.of("root", "app", "Developers")));
    }

    @Test
    void ruleWithSeveralClaims_needsAllWithTheirTypes() throws Exception {
        var pod = claims().claim("kubernetes.io", Map.of("namespace", "ci"));

        assertEquals(List.of("app"), verify(pod).roles());
        assertEquals(List.of("app"), verify(pod.claim("protected", "true")).roles());
        assertEquals(
                List.of("app", "deploy"), verify(pod.claim("protected", true)).roles());
    }

    @Test
    void unverifiedEmail_givesNeitherARoleNorAName() throws Exception {
        var claims = claims().claim("email", "ann@example.com");
        assertEquals(List.of("app"), verify(claims).roles());
        userClaim = "email";
        assertRejected(Reason.USER, claims);
        assertRejected(Reason.USER, claims.claim("email_verified", false));

        var verified = verify(claims.claim("email_verified", true));

        assertEquals("oidc:ann@example.com", verified.user());
        assertEquals(List.of("app", "root"), verified.roles());
    }

    @Test
    void missingLongOrUnprintableName_isRejected() {
        for (var name : Arrays.asList(null, "", "a".repeat(256), "a\nb", "a\u202eb")) {
            assertRejected(Reason.USER, claims().subject(name));
        }
    }

    @Test
    void wrongIssuerOrAudience_isRejected() {
        for (var issuer : Arrays.asList(null, ISSUER + "/", "https://other.invalid")) {
            assertRejected(Reason.ISSUER, claims().issuer(issuer));
        }
        for (var audience : Arrays.asList(null, "other", "actd2")) {
            assertRejected(Reason.AUDIENCE, claims().audience(audience));
        }
    }

    @Test
    void wrongAlgorithm_isRejected() throws Exception {
        var published = new OctetSequenceKey.Builder(Base64URL.encode(keys.toString())).build();
        var otherCurve = new ECKeyGenerator(Curve.P_384).generate();
        keys = new JWKSet(List.of(published, otherCurve));

        assertRejected(Reason.ALGORITHM, sign(new JWSHeader.Builder(JWSAlgorithm.HS256), claims(), published));
        assertRejected(Reason.ALGORITHM, sign(new JWSHeader.Builder(JWSAlgorithm.ES384), claims(), otherCurve));
        assertRejected(Reason.MALFORMED, new PlainJWT(claims().build()).serialize());
    }

    @Test
    void wrongKeyOrChangedClaims_isRejected() {
        var other = TestIssuer.newKey();
        var header = new JWSHeader.Builder(JWSAlgorithm.ES256);
        var genuine = sign(claims(), KEY).split("\\.", -1);
        var changed = claims().subject("bob").build().toPayload().toBase64URL();

        assertRejected(Reason.KEY, sign(claims(), other));
        assertRejected(Reason.KEY, sign(header.jwk(other.toPublicJWK()), claims(), other));
        assertRejected(Reason.KEY, sign(header.keyID(KEY.getKeyID()), claims(), other));
        assertRejected(Reason.KEY, genuine[0] + "." + changed + "." + genuine[2]);
    }

    @Test
    void clocksDiffer_onlyTheSkewIsForgiven() throws Exception {
        var justExpired = verify(claims().expirationTime(inSeconds(-29)));
        assertEquals(inSeconds(1).toInstant().toEpochMilli(), justExpired.expiresAtMillis());
        verify(claims().notBeforeTime(inSeconds(30)).issueTime(inSeconds(30)));

        assertRejected(Reason.TIME, claims().expirationTime(inSeconds(-30)));
        assertRejected(Reason.TIME, claims().expirationTime(null));
        assertRejected(Reason.TIME, claims().notBeforeTime(inSeconds(31)));
        assertRejected(Reason.TIME, claims().issueTime(inSeconds(31)));
    }

    @Test
    void malformedOversizedOrOtherType_isRejected() throws Exception {
        var header = new JWSHeader.Builder(JWSAlgorithm.ES256);
        verify(sign(header.type(new JOSEObjectType("at+jwt")), claims(), KEY));
        var nested = Base64URL.encode("{\"alg\":\"ES256\",\"a\":" + "[".repeat(10_000));
        var nothing = Base64URL.encode("null");

        for (var token : List.of(
                "",
                "..",
                "a.b.c",
                nested + ".e30.AA",
                nothing + "." + nothing + ".AA",
                " " + sign(claims(), KEY),
                sign(claims().claim("padding", "a".repeat(TokenVerifier.MAX_TOKEN_CHARS)), KEY),
                sign(header.type(new JOSEObjectType("logout+jwt")), claims(), KEY))) {
            assertRejected(Reason.MALFORMED, token);
        }
    }
}
