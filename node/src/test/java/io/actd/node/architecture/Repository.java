package io.actd.node.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files of the checkout that the tests run in. */
final class Repository {
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    static final SortedSet<String> MODULES =
            matches(Pattern.compile("<module>(.+?)</module>"), read(ROOT.resolve("pom.xml")));

    private Repository() {}

    /** The files with one of the suffixes in a directory of each module, such as {@code src/main}. */
    static List<Path> sources(String directory, String... suffixes) {
        return MODULES.stream()
                .flatMap(module -> files(ROOT.resolve(module).resolve(directory), suffixes).stream())
                .toList();
    }

    /** The Markdown files at the top level and in {@code docs}, and the benchmark results. */
    static List<Path> documents() {
        try (var top = Files.list(ROOT)) {
            return Stream.of(
                            top.filter(file -> file.toString().endsWith(".md")).toList(),
                            files(ROOT.resolve("docs"), ".md"),
                            List.of(ROOT.resolve("testing/bench/RESULTS.md")))
                    .flatMap(List::stream)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The files below a directory with one of the suffixes; empty if the directory does not exist. */
    static List<Path> files(Path directory, String... suffixes) {
        if (!Files.isDirectory(directory)) return List.of();
        try (var files = Files.walk(directory)) {
            return files.filter(file -> Arrays.stream(suffixes).anyMatch(file.toString()::endsWith))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The first group of every match. */
    static SortedSet<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** The first group of every match in the files. */
    static SortedSet<String> matches(Pattern pattern, List<Path> files) {
        var all = new TreeSet<String>();
        files.forEach(file -> all.addAll(matches(pattern, read(file))));
        return all;
    }
}
