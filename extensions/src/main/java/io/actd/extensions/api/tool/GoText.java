package io.actd.extensions.api.tool;

import com.google.protobuf.ByteString;
import io.actd.protocol.GoDuration;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Formats and parses strings, numbers and durations as Go does, because scripts expect that from etcdctl. */
public final class GoText {
    private static final String ESCAPED = "\u0007\b\f\n\r\t\u000b\\\"'";
    private static final String ESCAPE_NAMES = "abfnrtv\\\"'";
    private static final Pattern WORD = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*'|[^'\"\\s]\\S*");
    private static final Pattern ESCAPE = Pattern.compile(
            "\\\\(?:([abfnrtv\\\\\"'])|x(\\p{XDigit}{2})|([0-3][0-7]{2})|(u\\p{XDigit}{4}|U00(?:0\\p{XDigit}|10)\\p{XDigit}{4}))?");

    private GoText() {}

    /** Quotes bytes like Go's {@code %q}: printable text is kept, everything else is escaped. */
    public static String quote(ByteString bytes) {
        var text = new StringBuilder("\"");
        for (int at = 0; at < bytes.size(); ) {
            int length = Math.min(characterBytes(bytes.byteAt(at) & 0xff), bytes.size() - at);
            var part = bytes.substring(at, at + length);
            if (part.isValidUtf8()) {
                escape(text, part.toStringUtf8().codePointAt(0));
                at += length;
            } else {
                text.append(String.format(Locale.ROOT, "\\x%02x", bytes.byteAt(at)));
                at++;
            }
        }
        return text.append('"').toString();
    }

    public static String quote(String text) {
        return quote(ByteString.copyFromUtf8(text));
    }

    private static int characterBytes(int first) {
        return first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    }

    private static void escape(StringBuilder text, int c) {
        int named = c == '\'' ? -1 : ESCAPED.indexOf(c);
        if (named >= 0) {
            text.append('\\').append(ESCAPE_NAMES.charAt(named));
        } else if (Character.isISOControl(c)) {
            text.append(String.format(Locale.ROOT, c < 0x80 ? "\\x%02x" : "\\u%04x", c));
        } else {
            text.appendCodePoint(c);
        }
    }

    /** The bytes in the form of {@code --hex}: {@code \x66\x6f}. */
    public static String hex(ByteString bytes) {
        return HexFormat.of().withPrefix("\\x").formatHex(bytes.toByteArray());
    }

    /** Splits a line into arguments and removes their quotes. */
    public static List<String> splitArgs(String line) {
        var args = new ArrayList<String>();
        var matcher = WORD.matcher(line);
        while (matcher.find()) {
            var arg = matcher.group();
            if (arg.startsWith("'")) args.add(arg.substring(1, arg.length() - 1));
            else args.add(arg.startsWith("\"") ? unquote(arg) : arg);
        }
        return args;
    }

    /** Removes double quotes and Go's escapes. {@link RawArguments#bytes} gives the exact bytes of the result. */
    public static String unquote(String quoted) {
        var bytes = new ByteArrayOutputStream();
        var text = quoted.substring(1, quoted.length() - 1);
        var escape = ESCAPE.matcher(text);
        int end = 0;
        for (; escape.find(); end = escape.end()) {
            bytes.writeBytes(
                    RawArguments.bytes(text.substring(end, escape.start())).toByteArray());
            if (escape.group(1) != null) {
                bytes.write(ESCAPED.charAt(ESCAPE_NAMES.indexOf(escape.group(1))));
            } else if (escape.group(2) != null) {
                bytes.write(Integer.parseInt(escape.group(2), 16));
            } else if (escape.group(3) != null) {
                bytes.write(Integer.parseInt(escape.group(3), 8));
            } else {
                int codePoint = escape.group(4) == null
                        ? -1
                        : Integer.parseInt(escape.group(4).substring(1), 16);
                if (codePoint < 0 || Character.getType(codePoint) == Character.SURROGATE) {
                    throw new CommandException(3, "invalid syntax: " + quoted);
                }
                bytes.writeBytes(Character.toString(codePoint).getBytes(StandardCharsets.UTF_8));
            }
        }
        bytes.writeBytes(RawArguments.bytes(text.substring(end)).toByteArray());
        return RawArguments.text(ByteString.copyFrom(bytes.toByteArray()));
    }

    /** Writes a duration, e.g. {@code 1.5s}, {@code 2.887ms}, {@code 1m2s}. */
    public static String duration(long nanos) {
        return GoDuration.format(Duration.ofNanos(nanos));
    }

    /** Reads e.g. {@code 5s}, {@code 1m30s}, {@code 500ms}. */
    public static Duration duration(String flag, String text) {
        try {
            var duration = GoDuration.parse(text);
            if (!duration.isNegative()) return duration;
        } catch (IllegalArgumentException e) {
            // reported below
        }
        throw CommandException.error("invalid argument \"" + text + "\" for \"--" + flag
                + "\" flag: time: invalid duration \"" + text + "\", use e.g. 5s or 1m30s");
    }

    /** Reads a number, or fails with Go's error text. */
    public static long number(String text, int base, boolean signed, String prefix, String suffix, int exitCode) {
        try {
            return signed ? Long.parseLong(text, base) : Long.parseUnsignedLong(text, base);
        } catch (NumberFormatException e) {
            throw new CommandException(
                    exitCode,
                    prefix + "strconv.Parse" + (signed ? "Int" : "Uint") + ": parsing \"" + text + "\": invalid syntax"
                            + suffix);
        }
    }

    /** Like {@link #quote}, without the quotation marks. */
    public static String printable(ByteString bytes) {
        var quoted = quote(bytes);
        return quoted.substring(1, quoted.length() - 1);
    }

    public static String printable(String text) {
        return printable(ByteString.copyFromUtf8(text));
    }

    /** Returns a lease ID as etcdctl prints it. */
    public static String leaseId(long lease) {
        return "%016x".formatted(lease);
    }

    /** Parses {@code --ttl}, and rounds up to seconds. A bare number is in seconds, as for {@code lease grant}. */
    public static long ttlSeconds(String text) {
        var duration = duration("ttl", text.matches("[0-9]+") ? text + "s" : text);
        if (!duration.isPositive()) throw CommandException.badArguments("--ttl must be positive");
        return duration.plusNanos(999_999_999).toSeconds();
    }
}
