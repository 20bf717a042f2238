package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

/** Drives the editor of values. */
@Tag("slow")
class ConsoleEditorIT extends ConsoleTestBase {
    @Test
    void editor_isLoadedOnDemandAndHighlightsJsonAndYaml() {
        open("keys?prefix=editor/");
        browser.sees("#detail", "editor/");
        assertEquals("undefined", browser.script("return typeof CodeMirror"));
        edit("editor/json", "{\"replicas\": 3, \"note\": \"<img src=x>\"}");
        browser.sees(".cm-property", "replicas");
        browser.sees(".cm-string", "<img src=x>");
        edit("editor/yaml", "# limits\nreplicas: 3\n");
        browser.sees(".cm-comment", "# limits");
        browser.sees(".cm-atom", "replicas");
    }

    @Test
    void editedValue_keepsAllOtherBytes() {
        var values = List.of(
                "{\r\n\t\"id\" : 12345678901234567890,  \r\n   \"ratio\": 1.10\r\n}\r\n",
                "{\"b\":1e3, \"a\":2,\"a\":3}",
                "\357\273\277name: caf\303\251\302\240\n\n");
        for (var value : values) {
            var key = "editor/bytes" + values.indexOf(value);
            edit(key, value);
            browser.pressWithControl(Keys.END, " ");
            save();
            assertEquals(value + " ", get(key));
        }
    }

    @Test
    void jsonOnOneLine_isEditedIndentedAndStoredInItsStyle() {
        for (var style : List.of("{\"a\":\"b, c\",\"id\":1.10%s}", "{\"a\": [{}, 2], \"id\": 1.10%s}\n")) {
            var key = "editor/line" + style.length();
            edit(key, style.formatted(""));
            browser.pressWithControl(Keys.END, "" + Keys.ARROW_UP + Keys.END + "7");
            save();
            assertEquals(style.formatted("7"), get(key));
        }
        edit("editor/indented", "{\"a\":1}");
        browser.click("label", "Store on one line");
        save();
        assertEquals("{\n  \"a\": 1\n}", get("editor/indented"));
    }

    @Test
    void mixedLineEnds_areEditedAsHex() {
        edit("editor/mixed", "a\r\nb\n");
        browser.sees(".code", "Hex", "61 0d 0a 62 0a");
        browser.pressWithControl(Keys.END, "63");
        save();
        assertEquals("a\r\nb\nc", get("editor/mixed"));
    }

    @Test
    void format_keepsNumbersAndLineEnds() {
        edit("editor/format", "{\"id\":12345678901234567890, \"a\":1.10}\r\n");
        browser.click("button", "Format");
        save();
        assertEquals("{\r\n  \"id\": 12345678901234567890,\r\n  \"a\": 1.10\r\n}\r\n", get("editor/format"));
    }

    @Test
    void brokenJson_isSavedOnlyOnRequest() {
        edit("editor/broken", "{\"a\":1}");
        typeValue("\"a\":2}");
        browser.sees(".code .badge", "Invalid JSON");
        browser.pressWithControl(Keys.ENTER, "");
        browser.sees(".editor .notice", "not valid JSON");
        assertEquals("{\"a\":1}", get("editor/broken"));
        browser.click("label", "Allow invalid JSON");
        save();
        assertEquals("\"a\":2}", get("editor/broken"));
    }

    @Test
    void newKey_warnsOfBrokenJsonButNotOfOtherText() {
        open("keys?prefix=editor/");
        browser.click("button", "New key");
        browser.type("dialog [name=key]", "editor/new");
        typeValue("{\"a\":1,}");
        browser.click("dialog button", "Create");
        browser.sees("dialog .notice", "not valid JSON");
        typeValue("[section]");
        browser.click("dialog button", "Create");
        browser.sees(".value", "[section]");
    }

    private static void edit(String key, String value) {
        put(key, value);
        open("keys?key=" + key);
        browser.sees(".breadcrumbs", key);
        browser.click("button", "Edit");
        browser.sees(".CodeMirror-focused");
    }

    private static void save() {
        browser.click("button", "Save");
        browser.seesNo(".editor");
    }
}
