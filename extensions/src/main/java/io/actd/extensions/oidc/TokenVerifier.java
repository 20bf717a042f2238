package io.actd.extensions.oidc;

import com.google.common.base.CharMatcher;
import com.google.common.math.LongMath;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.actd.extensions.oidc.InvalidTokenException.Reason;
import io.actd.requests.ExternalTokens.Accepted;
import java.text.ParseException;
import java.time.Instant;
import java.util.Arrays;
import java.util.regex.Pattern;

/** Judges one token by the given keys, rules and time. It has no state and does no I/O. */
record TokenVerifier(OidcSettings settings) {
    /** Begins the name of every user of the issuer. */
    static final String USER_PREFIX = "oidc:";

    static final int MAX_TOKEN_CHARS = 16 << 10;

    /** Nimbus also accepts spaces around a token. A logout would not cover such a spelling of it. */
    private static final CharMatcher TOKEN_CHARACTERS = CharMatcher.inRange('a', 'z')
            .or(CharMatcher.inRange('A', 'Z'))
            .or(CharMatcher.inRange('0', '9'))
            .or(CharMatcher.anyOf("-_."))
            .precomputed();

    /** Has the length that OpenID Connect allows for {@code sub}, and no character that could disguise a name. */
    private static final Pattern USER = Pattern.compile("[^\\p{C}\\p{Zl}\\p{Zp}]{1,255}");

    /** ID tokens and access tokens (RFC 9068). An issuer signs other things too, such as notices of a logout. */
    private static final JOSEObjectTypeVerifier<SecurityContext> TYPES = new DefaultJOSEObjectTypeVerifier<>(
            JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), new JOSEObjectType("application/at+jwt"), null);

    /**
     * Returns the bearer of a token.
     *
     * @throws InvalidTokenException with {@link Reason#KEY} only if other keys could make the token valid
     */
    Accepted verify(String token, JWKSet keys, RoleMapping mapping, long nowMillis) throws InvalidTokenException {
        require(token.length() <= MAX_TOKEN_CHARS, Reason.MALFORMED, "it is larger than 16 KiB");
        require(TOKEN_CHARACTERS.matchesAllOf(token), Reason.MALFORMED, "it has a character that no JWT has");
        SignedJWT jwt;
        JWTClaimsSet stated;
        try {
            jwt = SignedJWT.parse(token);
            stated = jwt.getJWTClaimsSet();
            TYPES.verify(jwt.getHeader().getType(), null);
        } catch (ParseException | BadJOSEException | RuntimeException e) {
            throw new InvalidTokenException(Reason.MALFORMED, String.valueOf(e.getMessage()));
        }
        // These come before the signature, so that a token which is meant for another service causes no fetch.
        require(settings.issuer().equals(stated.getIssuer()), Reason.ISSUER, "its issuer is " + stated.getIssuer());
        var algorithm = jwt.getHeader().getAlgorithm();
        require(settings.algorithms().contains(algorithm), Reason.ALGORITHM, "its algorithm is " + algorithm);
        boolean isForUs = settings.audiences().stream().anyMatch(stated.getAudience()::contains);
        require(isForUs, Reason.AUDIENCE, "its audience is " + stated.getAudience());
        long expiresAtMillis = checkTimes(stated, nowMillis);
        checkSignature(jwt, keys);

        var claims = Claims.of(stated);
        var user = USER_PREFIX + userName(claims);
        var roles = mapping.rolesOf(claims);
        require(!roles.isEmpty(), Reason.ROLE, "no rule gives a role to " + user);
        return Accepted.of(token, settings.issuer(), user, roles, expiresAtMillis);
    }

    /** Returns when the token becomes invalid on the member's clock, in milliseconds since the epoch. */
    private long checkTimes(JWTClaimsSet claims, long nowMillis) throws InvalidTokenException {
        var expiry = claims.getExpirationTime();
        if (expiry == null) throw new InvalidTokenException(Reason.TIME, "it has no claim exp");
        long skewMillis = settings.clockSkew().toMillis();
        long endMillis = LongMath.saturatedAdd(expiry.toInstant().toEpochMilli(), skewMillis);
        require(nowMillis < endMillis, Reason.TIME, "it has expired at " + expiry.toInstant());
        var latestStart = Instant.ofEpochMilli(nowMillis + skewMillis);
        for (var start : Arrays.asList(claims.getNotBeforeTime(), claims.getIssueTime())) {
            if (start != null && start.toInstant().isAfter(latestStart)) {
                throw new InvalidTokenException(Reason.TIME, "it is not valid before " + start.toInstant());
            }
        }
        return endMillis;
    }

    /** Uses only these keys, whatever key or URL the token's header offers. */
    private void checkSignature(SignedJWT jwt, JWKSet keys) throws InvalidTokenException {
        var processor = new DefaultJWTProcessor<SecurityContext>();
        processor.setJWSTypeVerifier(TYPES);
        processor.setJWSKeySelector(
                new JWSVerificationKeySelector<>(settings.algorithms(), new ImmutableJWKSet<>(keys)));
        processor.setJWTClaimsSetVerifier(null); // they are checked above, by the member's clock
        try {
            processor.process(jwt, null);
        } catch (BadJOSEException | JOSEException | RuntimeException e) {
            throw new InvalidTokenException(
                    Reason.KEY,
                    "no key of the issuer has signed it; its kid is "
                            + jwt.getHeader().getKeyID());
        }
    }

    private String userName(Claims claims) throws InvalidTokenException {
        var name = claims.get(settings.userClaim());
        require(
                name.isTextual() && USER.matcher(name.textValue()).matches(),
                Reason.USER,
                "its claim " + settings.userClaim() + " is missing, unverified, or not 1 to 255 printable characters");
        return name.textValue();
    }

    private static void require(boolean holds, Reason reason, String otherwise) throws InvalidTokenException {
        if (!holds) throw new InvalidTokenException(reason, otherwise);
    }
}
