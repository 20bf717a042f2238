package io.actd.node.flag;

import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.FlagSyntax;
import io.actd.extensions.api.Url;
import io.actd.protocol.GoDuration;
import java.math.BigInteger;
import java.util.List;
import java.util.Locale;

/**
 * The type of a flag's value.
 *
 * @param choices the allowed values of a {@link Kind#CHOICE}; otherwise empty
 */
public record FlagType(Kind kind, List<String> choices) {

    /** The types that {@code flags.table} can declare. */
    public enum Kind {
        STRING,
        BOOL,
        INT,
        UINT,

        DURATION,
        URLS,
        URL_MAP,
        LIST,
        GATES,
        CHOICE
    }

    /** Reads the notation of {@code flags.table}. */
    static FlagType of(String notation) {
        var words = List.of(notation.split("[(,)]"));
        var kind = Kind.valueOf(words.getFirst().toUpperCase(Locale.ROOT).replace('-', '_'));
        return new FlagType(kind, words.subList(1, words.size()));
    }

    /**
     * Checks that a value can be parsed as this type.
     *
     * @throws BadValueException if the value is invalid for this type; an empty value is valid where it means "unset"
     */
    void check(String value) throws BadValueException {
        switch (kind) {
            case STRING, LIST -> {}
            case BOOL -> FlagSyntax.parseBool(value);
            case INT -> {
                if (FlagSyntax.parseInteger(value).bitLength() > 63) throw new BadValueException("value out of range");
            }
            case UINT -> {
                if (FlagSyntax.parseInteger(value).signum() < 0) throw new BadValueException("parse error");
                if (FlagSyntax.parseInteger(value).bitLength() > 64) throw new BadValueException("value out of range");
            }

            case DURATION -> {
                try {
                    GoDuration.parse(value);
                } catch (IllegalArgumentException e) {
                    throw new BadValueException("parse error");
                }
            }
            case URLS -> {
                if (!value.isEmpty()) Url.parseList(value);
            }
            case URL_MAP -> {} // checked when it is read, because a restart does not need it
            case GATES -> FeatureGate.parse(value);
            case CHOICE -> {
                if (!choices.contains(value)) {
                    throw new BadValueException("invalid value, must be one of " + String.join(", ", choices));
                }
            }
        }
    }

    boolean isBool() {
        return kind == Kind.BOOL;
    }

    /** Like {@link FlagSyntax#parseInteger}; an unsigned value that exceeds the range of {@code long} is capped. */
    static long parseLong(String value) throws BadValueException {
        return FlagSyntax.parseInteger(value)
                .min(BigInteger.valueOf(Long.MAX_VALUE))
                .longValue();
    }
}
