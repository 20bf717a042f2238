package io.actd.node.server;

import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.watch.OutgoingResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchThreadTest {
    @Test
    void onlyStreamOfAMember_runsOnItsEventLoop(@TempDir Path dir) throws Exception {
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", peer, "m1=" + peer);
        var node = Node.start(NodeConfig.parse(flags), new Failpoints(), (exit, reason) -> {});
        try (var loop = Executors.newSingleThreadExecutor(
                Thread.ofPlatform().name("loop").factory())) {
            var opened = new CompletableFuture<ActorRef<WatchStream.Command>>();
            node.member().watchHub().tell(new WatchHub.Open(new Sink(new EventLoop(loop, () -> false)), opened));
            var stream = opened.get(1, TimeUnit.MINUTES);
            Executor actor = task -> stream.tell(new WatchStream.Request(WatchRequest.getDefaultInstance(), task));
            Polling.await("the stream runs on the loop", Duration.ofSeconds(30), () -> {
                var thread = CompletableFuture.supplyAsync(Thread::currentThread, actor)
                        .join();
                return Optional.of(thread.getName()).filter("loop"::equals);
            });
        } finally {
            node.stop();
            node.terminated().toCompletableFuture().join();
        }
    }

    private record Sink(EventLoop eventLoop) implements WatchResponseSink {
        @Override
        public void send(List<OutgoingResponse> responses) {}

        @Override
        public void fail(EtcdError error) {}
    }
}
