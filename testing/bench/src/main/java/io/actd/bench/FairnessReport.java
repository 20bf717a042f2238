package io.actd.bench;

import static java.util.stream.Collectors.joining;

import io.actd.bench.FairnessBenchmark.Aggressor;
import io.actd.bench.FairnessBenchmark.Results;
import io.actd.bench.FairnessBenchmark.Row;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The results of {@link FairnessBenchmark} as Markdown. A dash stands for a figure that was not measured. */
record FairnessReport(Results ours, Results theirs) {
    boolean isComplete() {
        return ours.rows().size() == FairnessBenchmark.AGGRESSORS.size() && theirs.leases() != null;
    }

    String tables() {
        var text = new StringBuilder("""
                | aggressor | victim p50 ms | victim p99 ms | victim failed | aggressor operations/s | aggressor failed | elections |
                |---|--:|--:|--:|--:|--:|--:|
                """);
        for (var aggressor : FairnessBenchmark.AGGRESSORS) {
            if (!ours.rows().containsKey(aggressor) && !theirs.rows().containsKey(aggressor)) continue;
            text.append(String.join(
                    " | ",
                    "| " + aggressor.name(),
                    ratio(aggressor, row -> row.victim().p50Micros() / 1000),
                    ratio(aggressor, row -> row.victim().p99Micros() / 1000),
                    both(aggressor, row -> row.victim().failed()),
                    ratio(aggressor, row -> row.aggressor().perSecond()),
                    both(aggressor, row -> row.aggressor().failed()),
                    both(aggressor, Row::elections) + " |\n"));
        }
        return text
                + "\n| | held | lost |\n|---|--:|--:|\n| 100 000 leases of 10 s on one client | %s | %s |\n"
                        .formatted(
                                both(ours.leases(), theirs.leases(), FairnessBenchmark.Leases::held),
                                both(ours.leases(), theirs.leases(), FairnessBenchmark.Leases::lost));
    }

    private String ratio(Aggressor aggressor, ToDoubleFunction<Row> figure) {
        var our = ours.rows().get(aggressor);
        var their = theirs.rows().get(aggressor);
        return our == null || their == null || figure.applyAsDouble(their) == 0
                ? both(our, their, row -> Comparison.number(figure.applyAsDouble(row)))
                : Comparison.cell(figure.applyAsDouble(our), figure.applyAsDouble(their));
    }

    private String both(Aggressor aggressor, Function<Row, ?> figure) {
        return both(ours.rows().get(aggressor), theirs.rows().get(aggressor), figure);
    }

    private static <T> String both(@Nullable T our, @Nullable T their, Function<T, ?> figure) {
        return Stream.of(our, their)
                .map(result -> result == null ? "–" : figure.apply(result).toString())
                .collect(joining(" / "));
    }
}
