package io.actd.pekko;

import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.ActorSystem;

/** Starts actor systems that share a store, all on this machine. */
final class TestActorSystems {
    private TestActorSystems() {}

    /** @param more settings of Pekko or actd, in HOCON */
    static ActorSystem start(String endpoints, String more) {
        return start("orders", endpoints, more);
    }

    static ActorSystem start(String name, String endpoints, String more) {
        var config = """
                actd { endpoints = ["%s"], session-timeout = 5s, join.name = orders }
                pekko {
                  loglevel = WARNING
                  stdout-loglevel = OFF
                  fail-mixed-versions = off # pekko-discovery stays as it is with -Dpekko.version
                  cluster { gossip-interval = 200 ms, leader-actions-interval = 200 ms }
                  cluster.periodic-tasks-initial-delay = 200 ms
                  use-slf4j = off
                  actor.provider = cluster
                  actor.typed.library-extensions = [] # the receptionist would need pekko-cluster-typed
                  actor.default-dispatcher.fork-join-executor { parallelism-min = 2, parallelism-max = 2 }
                  remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
                  remote.artery.bind.bind-timeout = 1m
                  cluster.jmx.multi-mbeans-in-same-jvm = on
                  cluster.shutdown-after-unsuccessful-join-seed-nodes = off
                  coordinated-shutdown.exit-jvm = off
                }
                """.formatted(endpoints.replace(",", "\",\""));
        return ActorSystem.create(
                name,
                ConfigFactory.parseString(more)
                        .withFallback(ConfigFactory.parseString(config))
                        .withFallback(ConfigFactory.load()));
    }
}
