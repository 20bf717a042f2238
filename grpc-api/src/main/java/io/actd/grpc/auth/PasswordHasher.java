package io.actd.grpc.auth;

import io.actd.persistence.environment.Clock;
import io.actd.requests.Passwords;
import io.actd.requests.scheduler.FairPool;
import io.actd.requests.scheduler.Requester;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.bouncycastle.crypto.DataLengthException;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/**
 * Hashes passwords with bcrypt. One hash takes tens of milliseconds of CPU time, so hashing has a small dispatcher of
 * its own, at which the clients take turns.
 */
public final class PasswordHasher implements Passwords {

    private static final int SALT_BYTES = 16;
    private static final int TOKEN_LETTERS = 16;
    private static final DispatcherSelector DISPATCHER = DispatcherSelector.fromConfig("actd.password-dispatcher");

    private final SecureRandom random = new SecureRandom();
    private final int cost;
    private final FairPool pool;

    /**
     * Creates a hasher that uses a quarter of the CPUs, and at least one.
     *
     * @param cost the bcrypt work factor, 4 to 31
     */
    public PasswordHasher(int cost, ActorSystem<?> system) {
        this.cost = cost;
        int parallelism = Math.clamp(Runtime.getRuntime().availableProcessors() / 4, 1, 64);
        this.pool = new FairPool(parallelism, system.dispatchers().lookup(DISPATCHER), Clock.system());
    }

    @Override
    public CompletionStage<String> hash(String password, Requester requester) {
        var salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return pool.submit(requester, () -> Bcrypt.hash(password.getBytes(StandardCharsets.UTF_8), salt, cost));
    }

    @Override
    public CompletionStage<Boolean> matches(String password, String hash, Requester requester) {
        return pool.submit(requester, () -> Bcrypt.matches(password.getBytes(StandardCharsets.UTF_8), hash));
    }

    @Override
    public String newToken() {
        return random.ints('A', 'z' + 1)
                .filter(Character::isLetter)
                .limit(TOKEN_LETTERS)
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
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
