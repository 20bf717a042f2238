package io.actd.node.flag;

import io.actd.extensions.BadValueException;
import io.actd.extensions.Url;
import io.actd.protocol.GoDuration;
import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The type of a flag's value.
 *
 * @param choices the allowed values of a {@link Kind#CHOICE}; otherwise empty
 */
public record FlagType(Kind kind, List<String> choices) {
    private static final Pattern INTEGER = Pattern.compile("([+-]?)(0[xob]?|(?!_))([0-9a-f_]*[0-9a-f])");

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
            case BOOL -> parseBool(value);
            case INT -> {
                if (parseInteger(value).bitLength() > 63) throw new BadValueException("value out of range");
            }
            case UINT -> {
                if (parseInteger(value).signum() < 0) throw new BadValueException("parse error");
                if (parseInteger(value).bitLength() > 64) throw new BadValueException("value out of range");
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

    /** Parses one of Go's booleans: {@code 1 t T true TRUE True 0 f F false FALSE False}. */
    public static boolean parseBool(String value) throws BadValueException {
        return switch (value) {
            case "1", "t", "T", "true", "TRUE", "True" -> true;
            case "0", "f", "F", "false", "FALSE", "False" -> false;
            default -> throw new BadValueException("parse error");
        };
    }

    /** Like {@link #parseInteger}; an unsigned value that exceeds the range of {@code long} is capped. */
    static long parseLong(String value) throws BadValueException {
        return parseInteger(value).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
    }

    /**
     * Parses an integer in one of Go's notations: {@code 10}, {@code 1_000}, {@code 0x1f}, {@code 0o17}, {@code 017},
     * {@code 0b11}.
     */
    public static BigInteger parseInteger(String value) throws BadValueException {
        var parts = INTEGER.matcher(value.toLowerCase(Locale.ROOT));
        if (!parts.matches()) throw new BadValueException("parse error");
        int radix =
                switch (parts.group(2)) {
                    case "0x" -> 16;
                    case "0o", "0" -> 8;
                    case "0b" -> 2;
                    default -> 10;
                };
        try {
            return new BigInteger(parts.group(1) + parts.group(3).replace("_", ""), radix);
        } catch (NumberFormatException e) {
            throw new BadValueException("parse error");
        }
    }
}
