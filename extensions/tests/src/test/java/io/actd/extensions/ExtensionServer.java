package io.actd.extensions;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.io.Resources;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.NodeStatus;
import io.actd.extensions.api.OpenedMember;
import io.actd.grpc.TestServer;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.protocol.GoDuration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Starts a {@link TestServer} that has only some extensions. */
public final class ExtensionServer {
    private ExtensionServer() {}

    /** Starts a server with the default options and flags. */
    public static TestServer start(Path dir, Extension... extensions) throws Exception {
        return start(dir, new TestServer.Options(), Map.of(), extensions);
    }

    /** @param flags override the defaults of the extensions, and must include the flags of the core that they read */
    public static TestServer start(
            Path dir, TestServer.Options options, Map<String, String> flags, Extension... extensions) throws Exception {
        return start(dir, options, new MapFlags(defaults(extensions), flags), List.of(extensions));
    }

    /** For the tests of {@code node}, which know all flags. */
    public static TestServer start(Path dir, TestServer.Options options, Flags values, List<Extension> extensions)
            throws Exception {
        for (var extension : extensions) extension.validate(values);
        var setup = MemberSetup.of(extensions, values, new MetricRegistry(), options.environment);
        options.api.extensions = setup.forApi();
        options.extensions = setup.forMember();
        var server = TestServer.start(dir, options);
        var member = new OpenedMember(
                server.system(),
                TestServer.memberConfig(dir, options.quotaBytes),
                server.member(),
                server.processor(),
                false,
                () -> new NodeStatus(0, 0, List.of(), List.of()),
                reason -> {
                    throw new AssertionError("cannot reopen: " + reason);
                });
        try {
            setup.opened(member);
            setup.serving(member);
        } catch (IOException e) {
            server.close();
            throw e;
        }
        return server;
    }

    private static Map<String, String> defaults(Extension... extensions) throws IOException {
        var defaults = new HashMap<String, String>();
        for (var extension : extensions) {
            var table = extension.getClass().getResource("flags.table");
            for (var line : table == null ? List.<String>of() : Resources.readLines(table, UTF_8)) {
                var cells = line.split("\\|");
                if (cells.length > 2) defaults.put(cells[0].trim(), cells[2].trim());
            }
        }
        return defaults;
    }

    private record MapFlags(Map<String, String> defaults, Map<String, String> given) implements Flags {
        @Override
        public boolean isDeclared(String name) {
            return isSet(name) || defaults.containsKey(name);
        }

        @Override
        public boolean isSet(String name) {
            return given.containsKey(name);
        }

        @Override
        public boolean isDefault(String name) {
            return text(name).equals(defaults.get(name));
        }

        @Override
        public String text(String name) {
            return Objects.requireNonNull(given.getOrDefault(name, defaults.get(name)), name);
        }

        @Override
        public Optional<String> optional(String name) {
            return Optional.of(text(name)).filter(text -> !text.isEmpty());
        }

        @Override
        public boolean bool(String name) {
            return Boolean.parseBoolean(text(name));
        }

        @Override
        public long number(String name) {
            return Long.parseLong(text(name));
        }

        @Override
        public Duration duration(String name) {
            return GoDuration.parse(text(name));
        }

        @Override
        public List<String> list(String name) {
            return Splitter.on(',').trimResults().omitEmptyStrings().splitToList(text(name));
        }
    }
}
