package io.actd.node;

import io.actd.extensions.api.TerminalText;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles SIGTERM and SIGINT (spec OP-62). */
final class Signals {
    private static final Logger log = LoggerFactory.getLogger(Signals.class);
    private static final int SIGINT = 2;
    private static final int SIGTERM = 15;

    private Signals() {}

    /**
     * Installs the handlers, or replaces them. The first signal runs {@code stop} and exits. A second signal exits
     * immediately.
     *
     * <p>etcd kills itself with the signal, which a JVM cannot do. systemd counts both that and the status 0 as a clean
     * stop, but not 143, so the status after SIGTERM is 0. After SIGINT it is 130, which is what a shell reports for
     * etcd, or 0 as PID 1.
     */
    static void handle(Runnable stop) {
        var stopping = new AtomicBoolean();
        handle("TERM", () -> onSignal(SIGTERM, "terminated", stopping, stop));
        handle("INT", () -> onSignal(SIGINT, "interrupt", stopping, stop));
    }

    private static void onSignal(int number, String description, AtomicBoolean stopping, Runnable stop) {
        if (!stopping.compareAndSet(false, true)) Runtime.getRuntime().halt(128 + number);
        var status = number == SIGTERM || ProcessHandle.current().pid() == 1 ? 0 : 128 + number;
        log.atInfo()
                .addKeyValue("signal", description)
                .addArgument(new TerminalText("The member is shutting down."))
                .log("received signal; shutting down");
        // The signal thread is a daemon: if it ran the shutdown, the JVM would exit as soon as the member has
        // stopped.
        Thread.ofPlatform().name("shutdown").daemon(false).start(() -> {
            stop.run();
            System.exit(status);
        });
    }

    /**
     * Installs the handler of one signal. Uses reflection: {@code sun.misc.Signal} is supported, but javac's warning
     * about it cannot be suppressed.
     */
    private static void handle(String name, Runnable action) {
        try {
            var signal = Class.forName("sun.misc.Signal");
            var handler = Class.forName("sun.misc.SignalHandler");
            var proxy =
                    Proxy.newProxyInstance(handler.getClassLoader(), new Class<?>[] {handler}, (self, method, args) -> {
                        if (method.getName().equals("handle")) action.run();
                        return null;
                    });
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
        } catch (ReflectiveOperationException e) {
            log.atWarn().addKeyValue("signal", name).addKeyValue("error", e).log("cannot handle signal");
        }
    }
}
