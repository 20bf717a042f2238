package io.actd.extensions.api.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.protocol.api.Member;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberNamesTest {
    private final MemberNames names =
            new MemberNames(List.of(member(0xa1, "twin"), member(0xa2, "twin"), member(0xa3, "a1"), member(0xa4, "")));

    private static Member member(long id, String name) {
        return Member.newBuilder().setID(id).setName(name).build();
    }

    @Test
    void nameThatIsAnotherMembersId_meansTheId() {
        assertEquals(0xa1, names.id("a1", "", ""));
    }

    @Test
    void sharedName_isRefused() {
        var refused = assertThrows(CommandException.class, () -> names.id("twin", "", ""));
        assertEquals("several members have that name; use the ID of one: twin (a1), twin (a2)", refused.getMessage());
    }

    /** As with an unset variable in a script. */
    @Test
    void emptyArgument_doesNotMeanAnUnstartedMember() {
        assertThrows(CommandException.class, () -> names.id("", "", ""));
    }
}
