package io.actd.api.gateway;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.actd.protocol.api.PutResponse;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class PutAnswersTest {
    @Test
    void answersInAnyOrder_areThoseOfTheWriter() {
        long[] numbers = {0, 7, Long.MIN_VALUE};
        var random = new Random(1);
        var answers = new PutAnswers();
        for (int i = 0; i < 2000; i++) {
            var response = PutResponse.newBuilder();
            response.getHeaderBuilder()
                    .setClusterId(numbers[random.nextInt(3)])
                    .setMemberId(numbers[random.nextInt(3)])
                    .setRaftTerm(numbers[random.nextInt(3)])
                    .setRevision(random.nextInt(20));
            if (i % 10 == 0) response.getPrevKvBuilder().setVersion(i);
            assertArrayEquals(JsonWriter.message(response.build()), answers.write(response.build()));
        }
    }
}
