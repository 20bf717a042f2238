package io.actd.extensions.managed;

import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.RunningContract;
import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartProtocol.Serve;
import io.actd.actors.bootstrap.StartProtocol.Warn;
import io.actd.protocol.join.ProcessFlags;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ManagedRunningTest extends RunningContract {
    @Override
    protected MembershipMode mode(String name, String peerUrl) {
        return new ManagedMode(
                ProcessFlags.newBuilder().setName(name).addPeerUrls(peerUrl).build(), List::of, "");
    }

    @Test
    void advertisedUrlLeadsNowhere_isNotRecordedAndTheLogSaysWhy() {
        var one = start(1, "a", "a");
        var two = start(2, "b", "wrong");
        elect(one, two);
        fixture.runSeconds(10);
        assertEquals(Set.of(), changes(two));
        assertEquals("", two.protocol.notReadyReason(), "its recorded URL still leads to it");
        assertTrue(two.only(Warn.class).message().contains("(http://wrong: no response)"));
    }

    @Test
    void movedAndNoAddressLeadsToIt_servesButIsNotReady() {
        var one = start(1, "a", "a");
        var two = start(2, "y", "wrong");
        elect(one, two);
        two.only(Serve.class);
        assertTrue(two.protocol.notReadyReason().contains("do not restart another member"));

        one.discovered = urls("y");
        fixture.runSeconds(1);
        assertEquals("", two.protocol.notReadyReason());
    }

    @Test
    void twoMembersSwap_eachTakesItsUrlFromTheOtherAndRecordsIt() {
        var all = new Process[] {start(1, "a", "a"), start(2, "c", "c"), start(3, "b", "b")};
        elect(all);
        assertEquals(Set.of(new MemberChange.Update(3, List.of())), changes(all[1]));
        members = List.of(member(1, "a"), member(2), member(3));
        elect(all);
        assertTrue(changes(all[1]).contains(new MemberChange.Update(2, urls("c"))));
        assertTrue(changes(all[2]).contains(new MemberChange.Update(3, urls("b"))));
    }

    @Test
    void connectedMemberAdvertisesTheSameUrl_keepsIt() {
        var all = new Process[] {start(1, "a", "a"), start(2, "c", "c"), start(3, "z", "c", "a")};
        all[1].discovered = urls("z");
        elect(all);
        assertEquals(Set.of(), changes(all[1]));
    }
}
