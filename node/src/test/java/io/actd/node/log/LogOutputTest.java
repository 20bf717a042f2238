package io.actd.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LogOutputTest {
    private static final String LINE = "x".repeat(1000);

    private final BlockingQueue<String> written = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> unblocked = new CompletableFuture<>();
    private final long droppedBefore = LogOutput.droppedLines();
    private final LogOutput output = LogOutput.start(this::open, lines -> "dropped " + lines);

    private OutputStream open() {
        unblocked.join();
        return new ByteArrayOutputStream() {
            @Override
            public void write(byte[] bytes) throws IOException {
                var line = new String(bytes, UTF_8);
                if (line.equals("fails")) throw new IOException("No space left on device");
                written.add(line);
            }
        };
    }

    @AfterEach
    void close() {
        output.close();
    }

    private void write(String line, int times) throws IOException {
        for (int i = 0; i < times; i++) output.write(line.getBytes(UTF_8));
    }

    /** Returns the number of lines between the notice and the last line. */
    private int resume(int sent) throws InterruptedException {
        long dropped = LogOutput.droppedLines() - droppedBefore;
        unblocked.complete(null);
        assertEquals("dropped " + dropped, written.take());
        int kept = 0;
        while (!written.take().equals("last")) kept++;
        assertEquals(sent, kept + dropped);
        return kept;
    }

    @Test
    void blockedDestination_getsANoticeAndTheNewestLines() throws Exception {
        write(LINE, 5000);
        write("x".repeat(2 * LogOutput.LIMIT_BYTES), 1);
        write("last", 1);
        int kept = resume(5001);
        assertTrue(kept > 100 && kept * LINE.length() <= LogOutput.LIMIT_BYTES, kept + " lines");
    }

    @Test
    @Tag("slow")
    void closeWithSlowDestination_skipsToTheLastLines() throws Exception {
        write(LINE, 500);
        write("last", 1);
        output.close();
        assertTrue(resume(500) < 10);
    }

    @Test
    void failedWrites_areReportedBeforeTheNextLine() throws Exception {
        write("fails", 1);
        write("next", 1);
        unblocked.complete(null);
        assertEquals(List.of("dropped 1", "next"), List.of(written.take(), written.take()));
    }
}
