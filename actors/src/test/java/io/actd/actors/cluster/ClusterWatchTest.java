package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.awaitResult;
import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.actd.actors.watch.OutgoingResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A watch runs on the member to which its client is connected, no matter which member leads. */
class ClusterWatchTest {
    @TempDir
    Path dir;

    /** A Watch RPC that remembers the values it has received. */
    private static final class Watcher implements WatchResponseSink {
        final List<String> values = new CopyOnWriteArrayList<>();
        private final CompletableFuture<WatchResponse> created = new CompletableFuture<>();
        private final CompletableFuture<ActorRef<WatchStream.Command>> stream = new CompletableFuture<>();

        static Watcher of(TestMember member, String key) {
            var watcher = new Watcher();
            member.api().watchHub().tell(new WatchHub.Open(watcher, watcher.stream));
            var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
            var request = WatchRequest.newBuilder().setCreateRequest(create).build();
            awaitResult(watcher.stream).tell(new WatchStream.Request(request, () -> {}));
            awaitResult(watcher.created);
            return watcher;
        }

        @Override
        public void send(List<OutgoingResponse> responses) {
            for (var response : Lists.transform(responses, OutgoingResponse::readAll)) {
                if (response.getCreated()) created.complete(response);
                for (var event : response.getEventsList()) {
                    values.add(event.getKv().getValue().toStringUtf8());
                }
            }
            stream.thenAccept(opened -> opened.tell(new WatchStream.Delivered()));
        }

        @Override
        public void fail(EtcdError error) {
            created.completeExceptionally(new AssertionError(error.text()));
        }
    }

    @Test
    void followerIsPartitioned_itsWatchSeesEachWriteOnce() { // spec W-16
        try (var cluster = TestCluster.ofThree(dir)) {
            var leader = cluster.leader();
            var follower = cluster.follower();
            var watcher = Watcher.of(follower, "k");
            var expected = new ArrayList<String>();
            for (int i = 0; i < 30; i++) {
                if (i == 10) cluster.isolate(follower);
                if (i == 20) cluster.network.heal();
                expected.add("v" + i);
                ok(leader.put("k", "v" + i));
            }
            TestCluster.await("all seen", () -> watcher.values.size() >= expected.size());
            assertEquals(expected, watcher.values);
        }
    }
}
