import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.CapabilityFlag;
import org.apache.pekko.persistence.japi.journal.JavaJournalSpec;
import org.apache.pekko.persistence.japi.snapshot.JavaSnapshotStoreSpec;

/** The TCK's suites with all optional tests. Only those for metadata are off by default. */
public class Tck {
    private static Config pluginConfig() {
        var endpoints = List.of(System.getenv("ETCDCTL_ENDPOINTS").split(","));
        return ConfigFactory.parseString("""
                actd {
                  user = ${?ETCDCTL_USER}
                  password = ${?ETCDCTL_PASSWORD}
                  tls { trusted-ca = ${?ETCDCTL_CACERT}, certificate = ${?ETCDCTL_CERT}, key = ${?ETCDCTL_KEY} }
                }
                pekko {
                  loggers = [org.apache.pekko.testkit.TestEventListener]
                  test.single-expect-default = 30s
                  persistence { journal.plugin = actd.journal, snapshot-store.plugin = actd.snapshot }
                }
                """)
                .withFallback(ConfigFactory.parseMap(Map.of("actd.endpoints", endpoints)))
                .resolve();
    }

    /** On a busy host, the first connection of a new JVM can take longer than the plugins wait. */
    private static void connect(ActorSystem system) {
        ActdStore.get(system).store().when().then(Op.get("key")).withTimeout(Duration.ofMinutes(1)).commit();
    }

    public static class Journal extends JavaJournalSpec {
        public Journal() {
            super(pluginConfig());
            connect(system());
        }

        @Override
        public CapabilityFlag supportsMetadata() {
            return CapabilityFlag.on();
        }
    }

    public static class SnapshotStore extends JavaSnapshotStoreSpec {
        public SnapshotStore() {
            super(pluginConfig());
            connect(system());
        }

        @Override
        public CapabilityFlag supportsMetadata() {
            return CapabilityFlag.on();
        }
    }
}
