package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drives the tree and the list of a folder's keys. */
@Tag("slow")
class ConsoleFoldersIT extends ConsoleTestBase {
    private static final String SELECTED = ".tree [aria-selected=true]";
    private static final String FIRST_ROW = ".key-list tbody tr:first-child";

    @AfterEach
    void deleteKeys() {
        deleteFolders("folder/", "/health/checks/folder/");
    }

    @Test
    void hundredThousandKeys_arePagedAndALinkedOneIsInView() {
        var values = new TreeMap<String, String>();
        for (int i = 0; i < 100_000; i++) values.put("folder/%05d".formatted(i), "value " + i);
        putAll(values);
        open("keys?prefix=folder/");
        browser.sees("#detail", "00049", "100,000 keys");
        browser.script("document.querySelector('#detail').scrollTop = 10000");
        browser.click("#detail button", "Next");
        browser.sees(FIRST_ROW, "00050 value 50 8 B");
        browser.seesWithoutScrolling(FIRST_ROW);
        browser.click("#detail button", "Previous");
        browser.sees(FIRST_ROW, "00000 value 0 7 B");

        for (var name : List.of("00090", "90000", "90095", "50000")) {
            open("keys?key=folder/" + name);
            browser.sees(SELECTED, name);
            browser.seesWithoutScrolling(SELECTED);
            assertTrue(browser.texts("[role=treeitem]").size() < 1000);
        }
        browser.click("[role=treeitem]", "Show from the start");
        browser.click("[role=treeitem]", "00001");
        browser.sees(".value", "value 1");
    }

    @Test
    void largeValue_isReadOnceItsRowIsInViewAndFollowsChanges() {
        var values = new TreeMap<String, String>();
        for (int i = 10; i < 59; i++) values.put("folder/" + i, "small");
        putAll(values);
        put("folder/large", "x".repeat(1_000_000));
        open("keys?prefix=folder/");
        var lastRow = ".key-list tbody tr:last-child";
        browser.sees(FIRST_ROW, "small 5 B");
        browser.sees(lastRow, "large …");

        browser.script("document.querySelector(arguments[0]).scrollIntoView()", lastRow);
        browser.sees(lastRow, "xxx 1 MB");
        assertTrue(browser.texts(lastRow).getFirst().length() < 1000);
        put("folder/large", "shrunk");
        browser.sees(lastRow, "shrunk 6 B");
    }

    @Test
    void valuesThatMayHoldSecrets_areOnlyNamed() {
        put("folder/json", "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{},\"data\":{\"a\":\"hunter2\"}}");
        put("folder/protobuf", "k8s\0\n\f\n\2v1\22\6Secret\22\16\22\f\n\1a\22\7hunter2");
        put("/health/checks/folder/a:80", "{\"type\":\"http\",\"headers\":{\"Authorization\":\"hunter2\"}}");
        var showsSecret = "return document.body.outerHTML.includes('hunter2')";
        open("keys?prefix=folder/");
        for (var name : List.of("json", "protobuf")) browser.sees(".key-list tr:has(.badge:not(.bad))", name);
        assertEquals(false, browser.script(showsSecret));
        open("keys?prefix=/health/checks/folder/");
        browser.sees(FIRST_ROW, "Health check");
        assertEquals(false, browser.script(showsSecret));
    }
}
