package io.actd.grpc.http;

import com.google.protobuf.ByteString;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.RangeRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The reads behind health checks, of one key that need not exist. Each yields an error text, or "" on success. */
final class HealthReads {
    private static final RangeRequest ONE_KEY = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("health"))
            .setKeysOnly(true)
            .setLimit(1)
            .build();

    private final ReadApi member;

    HealthReads(ReadApi member) {
        this.member = member;
    }

    CompletionStage<String> serializable() {
        return CompletableFuture.completedFuture(read());
    }

    CompletionStage<String> linearizable() {
        var error = new CompletableFuture<String>();
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                error.complete(read());
            }

            @Override
            public void reject(EtcdError failure) {
                error.complete(failure.text());
            }
        });
        return error;
    }

    private String read() {
        try {
            return switch (member.state().reader().range(ONE_KEY)) {
                case Outcome.Success ok -> "";
                case Outcome.Failure rejected -> rejected.error().text();
            };
        } catch (RuntimeException e) {
            return e.toString();
        }
    }
}
