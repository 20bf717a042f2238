package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.collect.Lists;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Browser;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The page History: large revisions, and undos that are interrupted. */
@Tag("slow")
class ConsoleHistoryIT extends ConsoleTestBase {

    /** In parts, so that no request takes long. */
    @AfterEach
    void removeKeys() {
        for (int end = 105_000; end <= 200_000; end += 5000)
            call("kv/deleterange", "{'key':'%s','range_end':'%s'}", "undo/jobs/" + (end - 5000), "undo/jobs/" + end);
        deleteFolders("undo/");
    }

    @Test
    void largeDeletedFolder_isOneEntryAndIsRestoredInSteps() {
        putJobs();
        put("undo/jobs/last", "queued");
        open("keys?prefix=undo/jobs/");
        browser.click("button", "Delete");
        browser.sees("dialog", "until the next compaction", "only while that lease exists");
        browser.click("dialog button", "Delete 100,001 keys");
        // On a busy machine the request may time out before the delete is applied.
        browser.sees("#detail", "No keys here");
        browser.open("about:blank");

        open("history?prefix=undo/");
        browser.sees(".timeline li:first-child", "Deleted 100,001 keys undo/jobs/");
        browser.sees(".timeline li:nth-child(2)", "Created undo/jobs/last");
        browser.click(".timeline li:first-child button", "Show keys");
        browser.click(".timeline li:first-child button", "Next");
        browser.sees(".change", "Deleted undo/jobs/100010");
        assertFitsPhone();
        screenshots("history-revision");

        startUndoThatConflicts();
        continueAfterReloadAndCancel();
        browser.click("#undo-report button", "Continue");
        browser.click("dialog button", "Change 70,001 keys");
        browser.seesNo("dialog, #undo-report");
        assertEquals(100_001, countJobs());
        assertEquals(List.of("", "queued"), List.of(get("undo/jobs/125000"), get("undo/jobs/last")));
        compactDuringUndoOfTheUndo();
    }

    /** Nested transactions hold more puts than flat ones, which saves most of the requests. */
    private static void putJobs() {
        var puts = IntStream.range(100_000, 200_000)
                .mapToObj(i -> "{'request_put':{'key':'" + base64("undo/jobs/" + i) + "'}}")
                .toList();
        var nested = Lists.partition(puts, 50).stream()
                .map(batch -> "{'request_txn':{'success':" + batch + "}}")
                .toList();
        for (var batch : Lists.partition(nested, 40)) call("kv/txn", "{'success':" + batch + "}");
    }

    private static void startUndoThatConflicts() {
        browser.click(".timeline li:first-child button", "Undo folder");
        browser.sees("dialog", "100,001 to create", "in 11 steps");
        assertFitsPhone();
        screenshots("undo-preview");
        put("undo/jobs/125000", "concurrent");
        browser.click("dialog button", "Change 100,001 keys");
        browser.sees("#undo-report", "20,000 of 100,001 keys", "Step 3 of 11 failed", "undo/jobs/125000");
        browser.sees(".timeline li:first-child", "Created 10,000 keys");
        assertFitsPhone();
        screenshots("undo-report");
    }

    private static void continueAfterReloadAndCancel() {
        browser.open("about:blank");
        open("history?prefix=undo/");
        browser.click("#undo-report button", "Continue");
        browser.sees("dialog", "80,000 to create, 1 to update");
        clickAndHoldResponse("Change 80,001 keys", "actd/undo");
        browser.sees("dialog", "Step 1 of 9");
        screenshots("undo-progress");
        browser.click("dialog button", "Cancel");
        browser.seesNo("dialog");
        releaseResponse();
        browser.sees("#undo-report", "10,000 of 80,001 keys");
        browser.sees(".timeline li:first-child", "Created 9,999 keys", "Updated 1 key");
        assertEquals(30_000, countJobs());
    }

    private static void compactDuringUndoOfTheUndo() {
        var conflictingPut = ".timeline li:nth-child(12)";
        browser.sees(conflictingPut, "concurrent");
        browser.click(conflictingPut + " button", "Undo all since");
        browser.sees("dialog", "100,001 to delete");
        clickAndHoldResponse("Change 100,001 keys", "actd/undo");
        var revision = call("kv/range", "{'key':'%s'}", "undo/").at("/header/revision");
        call("kv/compaction", "{'revision':" + revision + "}");
        releaseResponse();
        browser.sees("#undo-report", "Step 2 of 11 failed", "Only a backup");
        assertEquals(List.of("Dismiss"), browser.texts("#undo-report button"));
        assertEquals(90_001, countJobs());
        browser.click("#undo-report button", "Dismiss");
        browser.seesNo("#undo-report");
    }

    @Test
    void listReloadsAfterAnUndo_offersNoButtonThatIsAboutToMove() {
        put("undo/limit", "50");
        var revision = call("kv/put", "{'key':'%s','value':'%s'}", "undo/limit", "5000")
                .at("/header/revision")
                .asLong();
        open("history?key=undo/limit");
        browser.sees(".timeline li:first-child ins", "5000");
        put("undo/limit", "unlisted");
        browser.click(".timeline li:first-child button", "Undo key");
        browser.sees("dialog", String.format(Locale.US, "This undoes revision %,d of 20", revision), "unlisted");

        put("undo/limit", "concurrent");
        browser.click("dialog button", "Change 1 key");
        browser.sees("dialog", "has changed since the preview");
        browser.sees(".timeline li:first-child ins", "concurrent");
        screenshots("undo-conflict");
        browser.click("dialog button", "Preview again");
        browser.sees("dialog del", "concurrent");

        clickAndHoldResponse("Change 1 key", "actd/changes");
        browser.seesNo("dialog");
        assertEquals(List.of(), browser.texts(".timeline button"));
        releaseResponse();
        browser.sees(".timeline li:first-child del", "concurrent");
        assertEquals("50", get("undo/limit"));
    }

    /** Confirms the dialog, and returns once the member has answered the next call of the method. The page still waits. */
    private static void clickAndHoldResponse(String button, String method) {
        browser.script("""
                const fetch = window.fetch;
                window.releaseResponse = null;
                window.fetch = async (url, options) => {
                  if (!url.endsWith(arguments[0])) return fetch(url, options);
                  window.fetch = fetch;
                  const response = await fetch(url, { ...options, signal: null });
                  await new Promise(resolve => (window.releaseResponse = resolve));
                  return response;
                };
                """, method);
        browser.click("dialog button", button);
        Await.until(
                method + " is answered",
                Browser.TIMEOUT,
                () -> Boolean.TRUE.equals(browser.script("return Boolean(releaseResponse)")));
    }

    private static void releaseResponse() {
        browser.script("releaseResponse()");
    }

    private static int countJobs() {
        return call("kv/range", "{'key':'%s','range_end':'%s','count_only':true}", "undo/jobs/", "undo/jobs0")
                .path("count")
                .asInt();
    }
}
