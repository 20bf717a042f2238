package io.actd.actors.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberListenerTest {
    @Test
    void listenerThrows_callerAndOtherListenersAreUnaffected() {
        var received = new ArrayList<MemberEvent>();
        MemberListener broken = event -> {
            throw new IllegalStateException("injected");
        };
        MemberListener.all(List.of(broken, received::add)).onEvent(new MemberEvent.CaughtUp());
        assertEquals(List.of(new MemberEvent.CaughtUp()), received);
    }
}
