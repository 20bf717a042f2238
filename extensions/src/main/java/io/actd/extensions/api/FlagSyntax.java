package io.actd.extensions.api;

import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Pattern;

/** Parses the values of flags as Go does, for members and tools. */
public final class FlagSyntax {
    private static final Pattern INTEGER = Pattern.compile("([+-]?)(0[xob]?|(?!_))([0-9a-f_]*[0-9a-f])");

    private FlagSyntax() {}

    /** Parses one of Go's booleans: {@code 1 t T true TRUE True 0 f F false FALSE False}. */
    public static boolean parseBool(String value) throws BadValueException {
        return switch (value) {
            case "1", "t", "T", "true", "TRUE", "True" -> true;
            case "0", "f", "F", "false", "FALSE", "False" -> false;
            default -> throw new BadValueException("parse error");
        };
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
