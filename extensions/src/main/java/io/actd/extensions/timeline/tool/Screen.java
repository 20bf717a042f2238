package io.actd.extensions.timeline.tool;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A full-screen view in the terminal, which the key {@code q} quits. The terminal's contents and mode are restored when
 * the view is closed or a signal ends the process. The JDK cannot set the mode or read the size, so {@code stty} does;
 * if that fails, e.g. because standard input is not a terminal, the view assumes 24 rows of 80 columns.
 */
final class Screen implements AutoCloseable {
    /** Switches to the alternate screen, and turns off line wrapping and the cursor. */
    private static final String ENTER = "\u001b[?1049h\u001b[?7l\u001b[?25l";

    private static final String LEAVE = "\u001b[?25h\u001b[?7h\u001b[?1049l";
    private static final String CLEAR = "\u001b[H\u001b[J";

    private final OutputStream out;
    private final String savedMode = stty("-g");
    private boolean closed;
    private volatile boolean quit;

    private Screen(OutputStream out) {
        this.out = out;
    }

    /** Takes over the terminal. The calling thread is interrupted when the user quits. */
    static Screen open(OutputStream out) {
        var screen = new Screen(out);
        Runtime.getRuntime().addShutdownHook(new Thread(screen::close));
        screen.enter();
        var owner = Thread.currentThread();
        if (!screen.savedMode.isEmpty()) Thread.ofPlatform().daemon().start(() -> screen.awaitQuit(owner));
        return screen;
    }

    private synchronized void enter() {
        if (closed) return;
        // Ctrl-Z is disabled, because a suspended process could not restore the terminal.
        if (!savedMode.isEmpty()) stty("-icanon", "-echo", "min", "1", "susp", "undef");
        write(ENTER);
    }

    private void awaitQuit(Thread owner) {
        try {
            for (int key = System.in.read(); key != 'q' && key != 'Q'; key = System.in.read()) {
                if (key < 0) return;
            }
            quit = true;
            owner.interrupt();
        } catch (IOException e) {
            // the terminal is gone, and SIGHUP ends the process
        }
    }

    boolean hasQuit() {
        return quit;
    }

    /** Replaces the view with as much of these lines as fits. */
    synchronized void show(List<String> lines) {
        if (closed) return;
        var reported = stty("size");
        var size = (reported.matches("[1-9][0-9]* [1-9][0-9]*") ? reported : "24 80").split(" ", 2);
        int columns = Integer.parseInt(size[1]);
        write(lines.stream()
                .limit(Integer.parseInt(size[0]))
                .map(line -> line.substring(0, Math.min(columns, line.length())))
                .collect(Collectors.joining("\n", CLEAR, "")));
    }

    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        if (!savedMode.isEmpty()) stty(savedMode);
        write(LEAVE);
    }

    private void write(String text) {
        try {
            out.write(text.getBytes(StandardCharsets.UTF_8));
            out.flush();
        } catch (IOException e) {
            quit = true; // the terminal is gone
        }
    }

    /** Runs {@code stty} on standard input, and returns its output, which is empty if it fails. */
    private static String stty(String... args) {
        var command = new ArrayList<>(List.of(args));
        command.addFirst("stty");
        var builder = new ProcessBuilder(command)
                .redirectInput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        try (var output = builder.start().getInputStream()) {
            return new String(output.readAllBytes(), StandardCharsets.US_ASCII).strip();
        } catch (IOException e) {
            return "";
        }
    }
}
