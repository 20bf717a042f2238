package io.actd.persistence.environment;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Runs I/O for callers that cannot handle its failure, which is thrown as an {@link UncheckedIOException}. */
public final class UncheckedIo {
    /** I/O with a result. */
    public interface Call<T> {
        T call() throws IOException;
    }

    /** I/O without a result. */
    public interface Action {
        void run() throws IOException;
    }

    private UncheckedIo() {}

    /** Returns the result of the call. */
    public static <T> T get(Call<T> call) {
        try {
            return call.call();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs the action. */
    public static void run(Action action) {
        try {
            action.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the result of the call. A failure has the given message. */
    public static <T> T get(String message, Call<T> call) {
        try {
            return call.call();
        } catch (IOException e) {
            throw new UncheckedIOException(message, e);
        }
    }

    /** Runs the action. A failure has the given message. */
    public static void run(String message, Action action) {
        try {
            action.run();
        } catch (IOException e) {
            throw new UncheckedIOException(message, e);
        }
    }
}
