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
 * Hashes passwords. One hash takes tens of milliseconds of a processor, so a few threads do nothing else: a flood of logins
 * delays only logins, and logins beyond a full queue are refused.
 */
public final class PasswordHasher {
    /** bcrypt would silently cut longer passwords off. */
    private static final int MOST_BYTES = 72;

    private static final int WAITING = 128;

    private static final int SALT_BYTES = 16;

    private final SecureRandom random = new SecureRandom();
    private final int cost;
    private final ThreadPoolExecutor threads;

    public PasswordHasher(int cost) {
        this.cost = cost;
        int few = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);
        this.threads =
                new ThreadPoolExecutor(few, few, 1, TimeUnit.SECONDS, new ArrayBlockingQueue<>(WAITING), task -> {
                    var thread = new Thread(task, "actd-passwords");
                    thread.setDaemon(true);
                    return thread;
                });
        threads.allowCoreThreadTimeOut(true);
    }

    /** Runs a task that hashes; refuses the call if too many tasks wait. */
    public void run(UnaryCall call, Runnable task) {
        try {
            threads.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    call.broken(e);
                }
            });
        } catch (RejectedExecutionException full) {
            call.refuse(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    public static boolean isTooLong(String password) {
        return password.getBytes(StandardCharsets.UTF_8).length > MOST_BYTES;
    }

    /** The hash as bcrypt writes it: {@code $2a$10$…}. Slow. */
    public String hash(String password) {
        var salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return Bcrypt.hash(password.getBytes(StandardCharsets.UTF_8), salt, cost);
    }

    /** False also if {@code hash} is not a bcrypt hash. Slow. */
    public static boolean matches(String password, String hash) {
        return Bcrypt.matches(password.getBytes(StandardCharsets.UTF_8), hash);
    }

    /**
     * A class of its own, so that members without passwords never open the signed jar of Bouncy Castle: Java would check the
     * signatures of thousands of classes at each start, and keep them.
     */
    private static final class Bcrypt {
        static String hash(byte[] password, byte[] salt, int cost) {
            return OpenBSDBCrypt.generate("2a", password, salt, cost);
        }

        static boolean matches(byte[] password, String hash) {
            try {
                return OpenBSDBCrypt.checkPassword(hash, password);
            } catch (IllegalArgumentException | IndexOutOfBoundsException | DataLengthException notOfBcrypt) {
                return false;
            }
        }
    }
}
