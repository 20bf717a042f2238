package io.actd.grpc.recorded;

import com.fasterxml.jackson.databind.JsonNode;
import io.actd.grpc.Json;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * Replays scenarios that were recorded from a real etcd 3.7.1 against actd. Each line of the file is a scenario, which
 * starts on an empty member; each response is compared in full.
 */
final class RecordedScenarios {
    private RecordedScenarios() {}

    /** One test for each scenario of a file in {@code recorded/}. */
    static Stream<DynamicTest> scenarios(String file) throws Exception {
        return scenarios(file, scenario -> {
            try (var replayer = new GrpcReplayer(scenario)) {
                replayer.replay();
            }
        });
    }

    /** One test for each scenario of the file, replayed by {@code replay}. */
    static Stream<DynamicTest> scenarios(String file, ThrowingConsumer<JsonNode> replay) throws Exception {
        List<JsonNode> all = new ArrayList<>();
        var stream = Objects.requireNonNull(RecordedScenarios.class.getResourceAsStream("/recorded/" + file), file);
        try (var lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
            lines.lines().forEach(line -> all.add(Json.parse(line)));
        }
        // The slowest scenarios are near the end of the file, and should start first.
        return all.reversed().stream()
                .map(scenario -> DynamicTest.dynamicTest(scenario.get("name").asText(), () -> replay.accept(scenario)));
    }
}
