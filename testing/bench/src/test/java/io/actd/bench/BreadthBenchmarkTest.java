package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.bench.BreadthBenchmark.Pass;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BreadthBenchmarkTest {
    @Test
    void twoRows_meanIsGeometricAndFailuresOfAllPassesCount() {
        var ours = Map.of(
                "a", List.of(new Pass(80, 1, 1), new Pass(40, 1, 2), new Pass(10, 1, 0)),
                "b", List.of(new Pass(20, 1, 0), new Pass(50, 1, 0), new Pass(40, 1, 4)));
        var steady = List.of(new Pass(20, 1, 0), new Pass(40, 1, 0));

        var mean =
                BreadthBenchmark.compare(ours, Map.of("a", steady, "b", steady)).getLast();

        assertEquals("20.0 / 40.0 = **0.50**", mean.cell("geometric mean", "warm CPU µs/op"));
        assertEquals("40.0 / 20.0 = **2.00**", mean.cell("geometric mean", "first pass CPU µs/op"));
        assertEquals("7 / 0", mean.cell("geometric mean", "failed"));
    }
}
