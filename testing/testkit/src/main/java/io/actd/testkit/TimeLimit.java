package io.actd.testkit;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Skips the tests with the tag {@code slow} that would begin after their deadline, so that CI ends in time on a slow
 * machine. JUnit finds this class through the service loader.
 *
 * <p>Only {@code ./check --time-limits} sets deadlines, in the property {@code actd.deadlines}. That has pairs such as
 * {@code actors=1800000000} between commas: a class, a package or the directory of a module, and seconds since the
 * epoch.
 */
public final class TimeLimit implements ExecutionCondition {
    /** {@code ./check} knows this text. */
    static final String REASON = "this machine is too slow to run it within the time of CI";

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        var module = String.valueOf(Path.of("").toAbsolutePath().getFileName());
        var deadline = context.getConfigurationParameter("actd.deadlines")
                .filter(deadlines -> context.getTags().contains("slow"))
                .flatMap(deadlines -> deadline(deadlines, context.getRequiredTestClass(), module));
        return deadline.filter(Instant.now()::isAfter).isPresent()
                ? ConditionEvaluationResult.disabled(REASON)
                : ConditionEvaluationResult.enabled("there is time");
    }

    /** Returns the deadline of the class, or else that of its package or its module, if there is one. */
    static Optional<Instant> deadline(String deadlines, Class<?> test, String module) {
        Map<String, Instant> byName = Arrays.stream(deadlines.split(","))
                .map(pair -> pair.split("="))
                .collect(Collectors.toMap(pair -> pair[0], pair -> Instant.ofEpochSecond(Long.parseLong(pair[1]))));
        return Stream.of(test.getName(), test.getPackageName(), module)
                .filter(byName::containsKey)
                .findFirst()
                .map(byName::get);
    }
}
