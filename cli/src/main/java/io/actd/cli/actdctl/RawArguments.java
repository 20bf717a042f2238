package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;

/**
 * Recovers the exact bytes of command-line arguments. Java decodes arguments by the locale: without one, as in many
 * containers, it loses all non-ASCII characters, and it always loses binary data. In an argument that is not UTF-8,
 * this class represents each non-ASCII byte as a lone surrogate.
 */
final class RawArguments {
    private static final char SURROGATE_BASE = 0xdc00;

    private RawArguments() {}

    /** Returns the arguments, reread from {@code /proc} if decoding may have corrupted any. */
    static String[] recover(String[] args) {
        for (var arg : args) {
            if (arg.chars().anyMatch(c -> c > 0x7f || c == '?')) return reread(args);
        }
        return args;
    }

    private static String[] reread(String[] args) {
        try {
            var all = new ArrayList<String>();
            var line = Files.readAllBytes(Path.of("/proc/self/cmdline"));
            for (int from = 0, at = 0; at < line.length; at++) {
                if (line[at] != 0) continue;
                all.add(text(ByteString.copyFrom(line, from, at - from)));
                from = at + 1;
            }
            return all.subList(all.size() - args.length, all.size()).toArray(String[]::new);
        } catch (IOException e) {
            return args;
        }
    }

    static String text(ByteString arg) {
        if (arg.isValidUtf8()) return arg.toStringUtf8();
        var text = new StringBuilder();
        for (byte b : arg) text.append(b < 0 ? (char) (SURROGATE_BASE + (b & 0xff)) : (char) b);
        return text.toString();
    }

    static ByteString bytes(String arg) {
        var bytes = new ByteArrayOutputStream();
        arg.codePoints().forEach(c -> {
            if (c > SURROGATE_BASE + 0x7f && c <= SURROGATE_BASE + 0xff) bytes.write(c - SURROGATE_BASE);
            else bytes.writeBytes(Character.toString(c).getBytes(StandardCharsets.UTF_8));
        });
        return ByteString.copyFrom(bytes.toByteArray());
    }
}
