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
 * Plays scenarios that were recorded from a real etcd 3.7.1 against a server of actd. Each line of the file is a scenario, which
 * begins on an empty member; each answer is compared as a whole.
 */
final class RecordedScenarios {
    private RecordedScenarios() {}

    /** One test for each scenario of a file in {@code recorded/}. */
    static Stream<DynamicTest> scenarios(String file) throws Exception {
        return scenarios(file, scenario -> {
            try (var player = new GrpcReplayer(scenario)) {
                player.play();
            }
        });
    }

    /** As above, played in another way. */
    static Stream<DynamicTest> scenarios(String file, ThrowingConsumer<JsonNode> play) throws Exception {
        List<JsonNode> all = new ArrayList<>();
        var stream = Objects.requireNonNull(RecordedScenarios.class.getResourceAsStream("/recorded/" + file), file);
        try (var lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
            lines.lines().forEach(line -> all.add(Json.parse(line)));
        }
        // The scenarios that wait longest stand near the end, and should begin first.
        return all.reversed().stream()
                .map(scenario -> DynamicTest.dynamicTest(scenario.get("name").asText(), () -> play.accept(scenario)));
    }
}
