package io.actd.grpc.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.base.Splitter;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class JsonSplitterTest {
    private static final ActorTestKit KIT = ActorTestKit.create();
    private static final GrpcStatus TOO_LARGE = new GrpcStatus(GrpcStatus.RESOURCE_EXHAUSTED, "too large");

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private static List<String> split(Source<String, ?> chunks, int maxBytes) {
        return chunks.map(ByteString::fromString)
                .via(new JsonSplitter(maxBytes, TOO_LARGE, MemoryBudgets.unlimited()))
                .map(ByteString::utf8String)
                .runWith(Sink.seq(), KIT.system())
                .toCompletableFuture()
                .join();
    }

    private static Source<String, ?> chunks(String text, int length) {
        return Source.from(Splitter.fixedLength(length).splitToList(text));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 1000})
    void chunksOfAnySize_giveTheSameObjects(int length) {
        var objects = List.of("{}", "{\"a\":{\"b\":[{}]}}", "{\"}\":\"\\\"{\\\\\"}", "{ }");
        var text = " [" + String.join(",\n", objects) + "]";
        assertEquals(objects, split(chunks(text, length), 16));
        assertEquals(objects, split(chunks(text + "{\"incomplete\"", length), 16));
        assertEquals(objects, split(chunks(text + "x{}", length), 16));
        var failure = assertThrows(CompletionException.class, () -> split(chunks(text, length), 15));
        assertEquals(TOO_LARGE, ((RpcException) failure.getCause()).status());
    }

    /** Copying the object for each chunk would move 4 TB. */
    @Test
    void largeObjectThatGrowsByteByByte_isCollected() {
        var rest = Source.repeat(" ").take(200_000).concat(Source.single("}"));
        var objects = split(Source.single("{" + " ".repeat(20_000_000)).concat(rest), Integer.MAX_VALUE);
        assertEquals(20_200_002, objects.getFirst().length());
    }
}
