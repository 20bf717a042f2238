package io.actd.bench;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** A load generator that executes one step at a time. {@code kubernetes-load/steps.go} describes the protocol. */
record StepGenerator(Process process) implements AutoCloseable {
    /** Returns the figures of a step by their titles, in the order of the columns. */
    Map<String, Double> execute(Object... words) throws IOException {
        new PrintWriter(process.outputWriter(), true)
                .println(Stream.of(words).map(String::valueOf).collect(joining(" ")));
        var line = process.inputReader().readLine();
        if (line == null) throw new IOException("the load generator has given up");
        var figures = Splitter.on(';').omitEmptyStrings().withKeyValueSeparator('=');
        return new LinkedHashMap<>(Maps.transformValues(figures.split(line), Double::valueOf));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
