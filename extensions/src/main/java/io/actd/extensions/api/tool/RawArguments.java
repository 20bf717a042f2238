package io.actd.extensions.api.tool;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Recovers the exact bytes of command-line arguments. Java decodes arguments by the locale: without one, as in many
 * containers, it loses all non-ASCII characters, and it always loses binary data. In an argument that is not UTF-8,
 * this class represents each non-ASCII byte as a lone surrogate.
 */
public final class RawArguments {
    private static final char SURROGATE_BASE = 0xdc00;

    private RawArguments() {}

    /** Returns the arguments, reread from {@code /proc} if decoding may have corrupted any. */
    public static String[] recover(String[] args) {
        if (Stream.of(args).noneMatch(RawArguments::mayBeCorrupt)) return args;
        var all = reread("cmdline");
        return all.size() < args.length
                ? args
                : all.subList(all.size() - args.length, all.size()).toArray(String[]::new);
    }

    /** Returns the environment variables, reread in the same way. */
    public static Map<String, String> recover(Map<String, String> environment) {
        if (environment.values().stream().noneMatch(RawArguments::mayBeCorrupt)) return environment;
        var recovered = new HashMap<>(environment);
        for (var entry : reread("environ")) {
            var nameAndValue = entry.split("=", 2);
            if (nameAndValue.length == 2) recovered.put(nameAndValue[0], nameAndValue[1]);
        }
        return recovered;
    }

    private static boolean mayBeCorrupt(String decoded) {
        return decoded.chars().anyMatch(c -> c > 0x7f || c == '?');
    }

    /** Returns the strings in a file of this process, or none on a system without {@code /proc}. */
    private static List<String> reread(String file) {
        var all = new ArrayList<String>();
        try {
            var bytes = Files.readAllBytes(Path.of("/proc/self", file));
            for (int from = 0, at = 0; at < bytes.length; at++) {
                if (bytes[at] != 0) continue;
                all.add(text(ByteString.copyFrom(bytes, from, at - from)));
                from = at + 1;
            }
            return all;
        } catch (IOException e) {
            return List.of();
        }
    }

    public static String text(ByteString arg) {
        if (arg.isValidUtf8()) return arg.toStringUtf8();
        var text = new StringBuilder();
        for (byte b : arg) text.append(b < 0 ? (char) (SURROGATE_BASE + (b & 0xff)) : (char) b);
        return text.toString();
    }

    public static ByteString bytes(String arg) {
        var bytes = new ByteArrayOutputStream();
        arg.codePoints().forEach(c -> {
            if (c > SURROGATE_BASE + 0x7f && c <= SURROGATE_BASE + 0xff) bytes.write(c - SURROGATE_BASE);
            else bytes.writeBytes(Character.toString(c).getBytes(StandardCharsets.UTF_8));
        });
        return ByteString.copyFrom(bytes.toByteArray());
    }
}
