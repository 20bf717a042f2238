package io.actd.grpc.auth;

import io.actd.grpc.call.UnaryCall;
import io.actd.protocol.EtcdError;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.crypto.DataLengthException;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/**
 * Hashes passwords with bcrypt. One hash takes tens of milliseconds of CPU time, so hashing has a small thread pool of
 * its own: a flood of logins delays only logins, and is rejected when the queue is full.
 */
public final class PasswordHasher {
    /** bcrypt would silently truncate longer passwords. */
    private static final int MAX_PASSWORD_BYTES = 72;

    private static final int QUEUE_CAPACITY = 128;

    private static final int SALT_BYTES = 16;

    private final SecureRandom random = new SecureRandom();
    private final int cost;
    private final ThreadPoolExecutor executor;

    /**
     * @param cost the bcrypt work factor, 4 to 31
     */
    public PasswordHasher(int cost) {
        this.cost = cost;
        int threadCount = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);
        this.executor = new ThreadPoolExecutor(
                threadCount, threadCount, 1, TimeUnit.SECONDS, new ArrayBlockingQueue<>(QUEUE_CAPACITY), task -> {
                    var thread = new Thread(task, "actd-passwords");
                    thread.setDaemon(true);
                    return thread;
                });
        executor.allowCoreThreadTimeOut(true);
    }

    /** Runs a hashing task on the pool. Rejects the call if the queue is full, and fails it if the task throws. */
    public void run(UnaryCall call, Runnable task) {
        try {
            executor.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    call.fail(e);
                }
            });
        } catch (RejectedExecutionException full) {
            call.reject(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    /** Whether the password exceeds bcrypt's limit of 72 bytes in UTF-8. */
    public static boolean isTooLong(String password) {
        return password.getBytes(StandardCharsets.UTF_8).length > MAX_PASSWORD_BYTES;
    }

    /** Returns the hash in bcrypt's format, {@code $2a$10$…}. Slow: call it from a task of {@link #run}. */
    public String hash(String password) {
        var salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return Bcrypt.hash(password.getBytes(StandardCharsets.UTF_8), salt, cost);
    }

    /** Whether the password has this hash; false if {@code hash} is not a bcrypt hash. As slow as {@link #hash}. */
    public static boolean matches(String password, String hash) {
        return Bcrypt.matches(password.getBytes(StandardCharsets.UTF_8), hash);
    }

    /**
     * A separate class, so that a member without passwords never opens Bouncy Castle's signed jar. The JVM would verify
     * the signatures of thousands of classes at each start, and keep them in memory.
     */
    private static final class Bcrypt {
        static String hash(byte[] password, byte[] salt, int cost) {
            return OpenBSDBCrypt.generate("2a", password, salt, cost);
        }

        static boolean matches(byte[] password, String hash) {
            try {
                return OpenBSDBCrypt.checkPassword(hash, password);
            } catch (IllegalArgumentException | IndexOutOfBoundsException | DataLengthException malformedHash) {
                return false;
            }
        }
    }
}
