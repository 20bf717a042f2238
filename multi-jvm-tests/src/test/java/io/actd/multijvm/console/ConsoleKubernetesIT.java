package io.actd.multijvm.console;

import static io.actd.testkit.StoredObjects.deployment;
import static io.actd.testkit.StoredObjects.secret;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kubernetes objects in the viewer, in search, in diffs and in undo previews. */
@Tag("slow")
class ConsoleKubernetesIT extends ConsoleTestBase {
    private void store(String key, ByteString value) {
        put(key, value.toString(ISO_8859_1));
    }

    @AfterEach
    void deleteKeys() {
        deleteFolders("k8s/");
    }

    @Test
    void deployment_isFoundAndShownAsYaml() {
        store("k8s/viewed", deployment(71, "web:1"));
        open("keys?search=replicas:%2071&values=1");
        browser.click("#detail a", "k8s/viewed");
        browser.sees("#detail", "apps/v1 Deployment shop/web", "image: web:1", "resourceVersion:");
        assertPageLacks("managedFields");
        screenshots("kubernetes-viewer");
        browser.click("label", "Managed fields");
        browser.sees(".value", "manager: helm");
        store("k8s/viewed", deployment(71, "web:2"));
        browser.sees(".value", "image: web:2");
        browser.click(".segments button", "Hex");
        browser.sees(".value", "6b 38 73 00");
    }

    @Test
    void changedDeployment_hasADiffAndAnUndoPreview() {
        store("k8s/changed", deployment(1, "web:1"));
        store("k8s/changed", deployment(1, "web:2"));
        open("history?key=k8s/changed");
        browser.sees(".diff ins", "image: web:2");
        browser.sees(".diff ins", "image: web:1");
        assertEquals(List.of(" - image: web:1"), browser.texts(".diff del"));
        browser.sees(".diff .gap", "spec.template");
        screenshots("kubernetes-diff");
        assertFitsPhone();
        browser.click("button", "Undo key");
        browser.sees("dialog ins", "image: web:1");
        browser.click("dialog button", "Cancel");
    }

    @Test
    void longChangedLine_isWrappedOnAPhone() {
        var image = "registry.example.com/shop/storefront/web-frontend:";
        store("k8s/long", deployment(1, image + 1));
        store("k8s/long", deployment(1, image + 2));
        open("history?key=k8s/long");
        browser.sees(".diff del", image + 1);
        screenshots("kubernetes-long-line");
        usePhone();
        browser.findsNothing("""
                return [...document.querySelectorAll('.diff')].filter(e => e.scrollWidth > e.clientWidth).map(e => e.innerText)""");
    }

    @Test
    void valueSearch_showsMatchingLinesButNoSecrets() {
        store("k8s/found/a", deployment(1, "password-reset:1"));
        store("k8s/found/b", secret("hunter"));
        put("k8s/found/c", "first\n" + "x".repeat(300) + " Password rules\nlast");
        open("keys?search=PASSWORD&values=1");
        browser.sees(".matches tr", "Deployment shop/web - image: password-reset:1");
        browser.sees(".matches tr", "Secret shop/db password: <hidden>");
        browser.sees(".match", "…xxx", "x Password rules");
        assertPageLacks("hunter|aHVudGVy|rules last");
        screenshots("kubernetes-search");
        assertFitsPhone();
    }

    @Test
    void secret_isHiddenUntilAskedFor() {
        store("k8s/db", secret("hunter1"));
        store("k8s/db", secret("hunter2"));
        open("history?key=k8s/db");
        browser.sees(".diff del", "password: <hidden");
        browser.sees(".diff ins", "kind: Secret");
        assertPageLacks("hunter|aHVudGVy");
        browser.click("label", "Show Secret");
        browser.sees(".diff del", "password: aHVudGVyMQ==");

        open("keys?key=k8s/db");
        browser.sees("#detail", "password: <hidden>", "Show and edit");
        browser.click(".segments button", "Hex");
        browser.sees(".value", "are hidden");
        browser.click("label", "Show Secret");
        browser.sees(".value", "6b 38 73 00");
    }

    @Test
    void folder_showsKindsAndNames() {
        store("k8s/folder/a", deployment(1, "web:1"));
        store("k8s/folder/b", secret("hunter"));
        put(
                "k8s/folder/c",
                "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{\"name\":\"json\"},\"data\":{\"a\":\"hunter\"}}");
        open("keys?prefix=k8s/folder/");
        browser.sees(".key-list", "Deployment shop/web", "Secret shop/db", "Secret json");
        assertPageLacks("hunter|aHVudGVy");
    }

    @Test
    void failedDecode_showsTheBytesUnlessTheyMayBeASecret() {
        store("k8s/failed/web", deployment(1, "web:1"));
        store("k8s/failed/db", secret("hunter"));
        open("keys");
        browser.script("""
                const send = window.realFetch = fetch;
                window.fetch = (url, init) => url.endsWith('/decode') ? Promise.reject(new TypeError()) : send(url, init);
                """);
        open("keys?key=k8s/failed/db");
        browser.sees("#detail", "Not decoded", "are hidden", "Show Secret");
        assertPageLacks("6b 38 73 00");
        open("keys?key=k8s/failed/web");
        browser.sees("#detail", "Not decoded", "6b 38 73 00");
        screenshots("kubernetes-failed");
        browser.script("window.fetch = realFetch");
        browser.click(".object button", "Try again");
        browser.sees(".value", "image: web:1");
    }

    @Test
    void encryptedObject_namesItsKey() {
        put("k8s/encrypted", "k8s:enc:aesgcm:v1:first:\0");
        open("keys?key=k8s/encrypted");
        browser.sees("#detail", "provider aesgcm v1 and key first", "6b 38 73 3a");
    }

    private void assertPageLacks(String regex) {
        var page = browser.texts("body").getFirst();
        assertFalse(page.matches(".*(" + regex + ").*"), page);
    }
}
