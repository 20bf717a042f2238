package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.actd.testkit.Programs;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Runs the installed programs, and reads their output. */
final class Tools {
    static final Duration TIMEOUT = Duration.ofMinutes(3);
    static final Path CHART = Path.of("../deploy/helm/actd");
    static final Path RESOURCES = Path.of("src/test/resources/kubernetes");
    static final String IMAGE = "--set=image.repository=example.invalid/actd";
    private static final ObjectMapper JSON = new ObjectMapper();

    private Tools() {}

    /** Skips the test if the program is not installed. */
    static List<String> command(String program, String... arguments) {
        return Stream.concat(Stream.of(Programs.require(program).toString()), Stream.of(arguments))
                .toList();
    }

    static ExternalCommand.Result run(String program, String... arguments) {
        return ExternalCommand.run(command(program, arguments), Map.of(), "");
    }

    /** Returns the standard output of a command that must have succeeded. */
    static String output(ExternalCommand.Result result) {
        assertEquals(0, result.exitCode(), result.all());
        return result.out();
    }

    /** Returns Helm's argument for a values file among the test resources. */
    static String values(String name) {
        return "--values=" + RESOURCES.resolve(name + ".yaml");
    }

    static JsonNode json(String text) {
        try {
            return JSON.readTree(text);
        } catch (JsonProcessingException e) {
            throw new AssertionError(text, e);
        }
    }

    /** Returns the body; empty unless the server responds with success. */
    static Optional<String> get(String url) {
        try {
            var connection = URI.create(url).toURL().openConnection();
            connection.setReadTimeout((int) TIMEOUT.toMillis());
            try (var body = connection.getInputStream()) {
                return Optional.of(new String(body.readAllBytes(), StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Polls twice a second, and fails with the log of the process if that exits or the time is up. */
    static void await(String what, ExternalMember process, BooleanSupplier condition) {
        try {
            Polling.await(what, TIMEOUT, Duration.ofMillis(500), () -> {
                if (!process.isAlive()) throw new AssertionError("exited before " + what);
                return condition.getAsBoolean() ? Optional.of(true) : Optional.empty();
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + process.log().tail(10), e);
        }
    }
}
