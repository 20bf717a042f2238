package io.actd.fuzzing;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.sun.management.ThreadMXBean;
import io.actd.testkit.TestSize;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A parser of foreign bytes with its checks. A subclass is in the package of that parser, and is named
 * {@code *FuzzTest}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class FuzzTarget {
    /** Includes garbage and the checks. Inputs have a few kilobytes, so this finds lengths that are trusted. */
    private static final long MAX_ALLOCATED_BYTES = 32 << 20;

    private static final int MUTATIONS = 100;
    private static final int MORE_MUTATIONS = 5000;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** Returns valid inputs. */
    protected abstract List<byte[]> seeds() throws Exception;

    /**
     * Returns true for a right result and false for a documented error, and throws otherwise. Must not modify the
     * input.
     */
    protected abstract boolean accepts(byte[] input) throws Exception;

    /** When Jazzer fuzzes, the timeout applies to each input. */
    @Timeout(120)
    @MethodSource("inputs")
    @FuzzTest
    public void anyInput_givesAnErrorOrARightResult(byte[] input) throws Exception {
        if (allocatedBytes(input) <= MAX_ALLOCATED_BYTES) return;
        long bytes = allocatedBytes(input); // the first run may have loaded classes
        assertTrue(bytes <= MAX_ALLOCATED_BYTES, "allocated " + bytes + " bytes");
    }

    /** Otherwise the checks of a result might never run. */
    @Test
    public void seeds_areAccepted() throws Exception {
        for (var seed : seeds()) assertTrue(accepts(seed), () -> text(seed));
    }

    @Test
    public void mutatedSeeds_giveAnErrorOrARightResult() throws Exception {
        mutate(MUTATIONS);
    }

    @Test
    @Tag("slow")
    public void manyMutatedSeeds_giveAnErrorOrARightResult() throws Exception {
        mutate(slowMutations() / TestSize.of(2, 1));
    }

    /** Returns how many inputs take about a second. */
    protected int slowMutations() {
        return MORE_MUTATIONS;
    }

    /** Jazzer adds the empty input. */
    protected final List<byte[]> inputs() throws Exception {
        var file = System.getProperty("actd.input");
        if (file != null) return List.of(Files.readAllBytes(Path.of(file)));
        return System.getenv("JAZZER_FUZZ") == null ? List.of() : seeds();
    }

    private void mutate(int count) throws Exception {
        var seeds = seeds();
        var random = new Random(count);
        for (int i = 0; i < count; i++) {
            var seed = seeds.get(random.nextInt(seeds.size()));
            var input = Arrays.copyOf(seed, i % 8 == 0 ? 1 + random.nextInt(seed.length + 2) : seed.length);
            for (int left = random.nextInt(3); left >= 0; left--) {
                input[random.nextInt(input.length)] = (byte) (random.nextInt(4) == 0 ? 0 : random.nextInt());
            }
            assertDoesNotThrow(
                    () -> anyInput_givesAnErrorOrARightResult(input),
                    () -> "input in Base64: " + Base64.getEncoder().encodeToString(input));
        }
    }

    private long allocatedBytes(byte[] input) throws Exception {
        long before = THREADS.getCurrentThreadAllocatedBytes();
        accepts(input);
        return THREADS.getCurrentThreadAllocatedBytes() - before;
    }

    /** Returns one char for each byte. */
    protected static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Returns one byte for each char. */
    protected static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    protected static List<byte[]> texts(String... texts) {
        return Stream.of(texts).map(FuzzTarget::bytes).toList();
    }

    protected static void assertPrefix(List<?> whole, List<?> prefix) {
        assertEquals(whole.subList(0, Math.min(whole.size(), prefix.size())), prefix);
    }
}
