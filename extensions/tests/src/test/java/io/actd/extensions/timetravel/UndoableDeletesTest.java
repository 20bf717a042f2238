package io.actd.extensions.timetravel;

import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.operation.AuthInfo;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class UndoableDeletesTest {
    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture(new TimeTravelExtension());

    private long revision() {
        return machine.state().store().revision();
    }

    private void fill(String prefix, int keys, long lease) {
        for (int i = 0; i < keys; i++) {
            machine.put(put("%s%04d".formatted(prefix, i), "").setLease(lease));
        }
    }

    private List<String> deletes() {
        var state = machine.state();
        var anybody = new AuthChecks(
                state.auth(), () -> AuthInfo.ANONYMOUS, state.leases(), state.members(), AuthChecks.Mode.FULL);
        return new UndoableDeletes()
                .of(state.current(), anybody).stream()
                        .map(each -> each.keys() + " under " + each.prefix().toStringUtf8() + " after "
                                + each.afterRevision())
                        .toList();
    }

    /** A restarted member finds the same. */
    private void expect(String... expected) {
        assertEquals(List.of(expected), deletes());
        machine.reopen();
        assertEquals(List.of(expected), deletes());
    }

    @Test
    void folderIsDeleted_isReportedUntilACompactionPassesIt() {
        fill("jobs/", 201, 0);
        machine.delete(delete("jobs/0200"));
        long before = revision();
        machine.delete(delete("jobs/", "jobs0"));
        expect("200 under jobs/ after " + before);
        machine.compact(before);
        expect("200 under jobs/ after " + before);
        machine.compact(before + 1);
        expect();
    }

    @Test
    void partOfAFolderIsDeleted_prefixExcludesItsOtherKeys() {
        machine.put("app/config", "");
        fill("app/job-", 200, 0);
        machine.delete(delete("app/job-", "app/job."));
        expect("200 under app/job-0 after " + (revision() - 1));
    }

    @Test
    void scriptDeletesKeyByKey_countsAsOneDelete() {
        fill("jobs/", 200, 0);
        long before = revision();
        for (int i = 0; i < 200; i++) {
            machine.delete(delete("jobs/%04d".formatted(i)));
            machine.put("heartbeat", "");
        }
        expect("200 under jobs/ after " + before);
    }

    @Test
    void scriptDeletesManySmallFolders_countsAsOneDeleteOfTheirParent() {
        for (int i = 0; i < 20; i++) fill("jobs/%02d/".formatted(i), 10, 0);
        long before = revision();
        for (int i = 0; i < 20; i++) machine.delete(delete("jobs/%02d/".formatted(i), "jobs/%02d0".formatted(i)));
        expect("200 under jobs/ after " + before);
    }

    @Test
    void onlyTheFirstAndTheLastKeyAreBack_isStillReported() {
        fill("jobs/", 200, 0);
        long before = revision();
        machine.delete(delete("jobs/", "jobs0"));
        machine.put("jobs/0000", "");
        machine.put("jobs/0199", "");
        expect("200 under jobs/ after " + before);
    }

    @Test
    void keysAreBack_isNotReported() {
        fill("jobs/", 200, 0);
        machine.delete(delete("jobs/", "jobs0"));
        fill("jobs/", 200, 0);
        expect();
    }

    @Test
    void queueAndEndOfALease_areNotReported() {
        for (int i = 0; i < 200; i++) {
            machine.put("queue/" + i, "");
            machine.delete(delete("queue/" + i));
        }
        machine.grant(7, 60);
        fill("sessions/", 200, 7);
        machine.revoke(7);
        expect();
    }

    @Test
    void smallPartOfTheStore_isNotReported() {
        fill("other/", 1000, 0);
        fill("jobs/", 100, 0);
        machine.delete(delete("jobs/", "jobs0"));
        expect();
    }

    @Test
    void manyLaterDeletes_doNotDisplaceTheLargest() {
        fill("jobs/", 1000, 0);
        long before = revision();
        machine.delete(delete("jobs/", "jobs0"));
        for (int i = 0; i < 20; i++) {
            fill("tmp/", 100, 0);
            machine.delete(delete("tmp/", "tmp0"));
        }
        fill("tmp/", 100, 0);
        expect("1000 under jobs/ after " + before);
    }

    @Test
    void pekkoEntities_areReportedOnlyIfOneRevisionDeletesSeveral() {
        for (var id : List.of("a", "b", "c")) fill("shop-journal/" + id + "\0event/", 100, 0);
        fill("shop-journal-tag/t\0a\0", 100, 0);
        machine.put("shop-journal-id/a", "");
        machine.delete(delete("shop-journal-", "shop-journal/b"));
        fill("shop-snapshot-chunk/a\0n/u/", 100, 0);
        machine.put("shop-snapshot/a\0n", "");
        machine.delete(delete("shop-snapshot", "shop-snapshot0"));
        fill("shop-state/Cart|", 100, 0);
        for (int i = 0; i < 100; i++) machine.delete(delete("shop-state/Cart|%04d".formatted(i)));
        expect();
        machine.delete(delete("shop-", "shop."));
        expect("200 under shop-journal/ after " + (revision() - 1));
    }
}
