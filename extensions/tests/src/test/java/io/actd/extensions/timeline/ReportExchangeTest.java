package io.actd.extensions.timeline;

import io.actd.extensions.ExtensionServer;
import io.actd.extensions.api.OpenedMember;
import io.actd.grpc.TestServer;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.extension.ClientActivityResponse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportExchangeTest {
    @Test
    void reportFails_laterCallersGetANewOne(@TempDir Path dir) throws Exception {
        var opened = new CompletableFuture<OpenedMember>();
        var broken = new AtomicBoolean(true);
        try (var server = ExtensionServer.start(dir, setup -> setup.onOpened(opened::complete))) {
            long id = server.member().memberId();
            var reports = ReportExchange.start(opened.get(), new RecentHistory(id, Clock.system()), () -> {
                if (broken.get()) throw new IllegalStateException("injected");
                return ClientActivityResponse.getDefaultInstance();
            });
            Supplier<Future.State> state =
                    () -> reports.observe(id).toCompletableFuture().state();
            TestServer.await("the failure", () -> state.get() == Future.State.FAILED);
            broken.set(false);
            TestServer.await("a report", () -> state.get() == Future.State.SUCCESS);
        }
    }
}
