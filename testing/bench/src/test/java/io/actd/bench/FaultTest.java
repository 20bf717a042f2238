package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class FaultTest {
    @Test
    void selectedFaults_hitBothRolesExceptFlapping() {
        assertEquals(
                List.of("send-only-follower", "send-only-leader", "flapping-follower"),
                Fault.select(Pattern.compile("flapping|send-only")).stream()
                        .map(Fault::name)
                        .toList());
    }
}
