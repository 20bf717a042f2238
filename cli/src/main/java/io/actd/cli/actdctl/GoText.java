package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.cli.common.CommandException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Formats and parses strings, numbers and durations as Go does, because scripts expect that from etcdctl. */
final class GoText {
    private static final Pattern WORD = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*'|[^'\"\\s]\\S*");
    private static final Pattern ESCAPE = Pattern.compile(
            "\\\\(?:([abfnrtv\\\\\"'])|x(\\p{XDigit}{2})|([0-3][0-7]{2})|(u\\p{XDigit}{4}|U00(?:0\\p{XDigit}|10)\\p{XDigit}{4}))?");
    private static final Pattern DURATION_PART = Pattern.compile("([0-9]*\\.?[0-9]+)(h|ms|m|s|us|µs|ns)");

    private GoText() {}

    /** Quotes bytes like Go's {@code %q}: printable text is kept, everything else is escaped. */
    static String quote(ByteString bytes) {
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

    static String quote(String text) {
        return quote(ByteString.copyFromUtf8(text));
    }

    private static int characterBytes(int first) {
        return first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    }

    private static void escape(StringBuilder text, int c) {
        switch (c) {
            case '"' -> text.append("\\\"");
            case '\\' -> text.append("\\\\");
            case 7 -> text.append("\\a");
            case '\b' -> text.append("\\b");
            case '\f' -> text.append("\\f");
            case '\n' -> text.append("\\n");
            case '\r' -> text.append("\\r");
            case '\t' -> text.append("\\t");
            case 11 -> text.append("\\v");
            default -> {
                if (c < 0x20 || c == 0x7f) text.append(String.format(Locale.ROOT, "\\x%02x", c));
                else if (Character.isISOControl(c)) text.append(String.format(Locale.ROOT, "\\u%04x", c));
                else text.appendCodePoint(c);
            }
        }
    }

    /** The bytes in the form of {@code --hex}: {@code \x66\x6f}. */
    static String hex(ByteString bytes) {
        var text = new StringBuilder();
        for (byte b : bytes) text.append(String.format(Locale.ROOT, "\\x%02x", b));
        return text.toString();
    }

    /** Splits a line into arguments and removes their quotes. */
    static List<String> splitArgs(String line) {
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
    static String unquote(String quoted) {
        var bytes = new ByteArrayOutputStream();
        var text = quoted.substring(1, quoted.length() - 1);
        var escape = ESCAPE.matcher(text);
        int end = 0;
        for (; escape.find(); end = escape.end()) {
            bytes.writeBytes(
                    RawArguments.bytes(text.substring(end, escape.start())).toByteArray());
            if (escape.group(1) != null) {
                bytes.write("\u0007\b\f\n\r\t\u000b\\\"'".charAt("abfnrtv\\\"'".indexOf(escape.group(1))));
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
    static String duration(long nanos) {
        if (nanos == 0) return "0s";
        if (nanos < 1_000) return nanos + "ns";
        if (nanos < 1_000_000) return number(nanos / 1e3) + "µs";
        if (nanos < 1_000_000_000) return number(nanos / 1e6) + "ms";
        long minutes = nanos / 60_000_000_000L;
        var seconds = number(nanos % 60_000_000_000L / 1e9) + "s";
        if (minutes == 0) return seconds;
        return (minutes >= 60 ? minutes / 60 + "h" : "") + minutes % 60 + "m" + seconds;
    }

    private static String number(double value) {
        return new java.math.BigDecimal(value)
                .setScale(9, java.math.RoundingMode.HALF_UP)
                .stripTrailingZeros()
                .toPlainString();
    }

    /** Reads e.g. {@code 5s}, {@code 1m30s}, {@code 500ms}. */
    static Duration duration(String flag, String text) {
        double nanos = 0;
        var matcher = DURATION_PART.matcher(text);
        int end = 0;
        while (matcher.find() && matcher.start() == end) {
            double unit =
                    switch (matcher.group(2)) {
                        case "h" -> 3600e9;
                        case "m" -> 60e9;
                        case "s" -> 1e9;
                        case "ms" -> 1e6;
                        case "ns" -> 1;
                        default -> 1e3;
                    };
            nanos += Double.parseDouble(matcher.group(1)) * unit;
            end = matcher.end();
        }
        if (!text.equals("0") && (end != text.length() || end == 0)) {
            throw CommandException.error("invalid argument \"" + text + "\" for \"--" + flag
                    + "\" flag: time: invalid duration \"" + text + "\", use e.g. 5s or 1m30s");
        }
        return Duration.ofNanos((long) nanos);
    }

    /** Reads a number, or fails with Go's error text. */
    static long number(String text, int base, boolean signed, String prefix, String suffix, int exitCode) {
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
    static String printable(ByteString bytes) {
        var quoted = quote(bytes);
        return quoted.substring(1, quoted.length() - 1);
    }
}
