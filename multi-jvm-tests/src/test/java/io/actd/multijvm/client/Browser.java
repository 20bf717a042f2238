package io.actd.multijvm.client;

import io.actd.testkit.Polling;
import io.actd.testkit.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import org.openqa.selenium.By;
import org.openqa.selenium.ElementNotInteractableException;
import org.openqa.selenium.Keys;
import org.openqa.selenium.NoAlertPresentException;
import org.openqa.selenium.NoSuchElementException;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.UnexpectedAlertBehaviour;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/** A headless Chromium. Elements are named by CSS selectors, and every step waits until it is possible. */
public final class Browser implements AutoCloseable {
    /** The page may move between WebDriver's locating an element and its click. Such a click is cancelled. */
    private static final String FIND_CLICK_TARGET = """
            window.clickGuard?.abort();
            const element = [...document.querySelectorAll(arguments[0])]
              .find(e => !e.disabled && e.innerText.trim().startsWith(arguments[1]));
            if (!element) return null;
            const guard = window.clickGuard = new AbortController();
            for (const type of ['pointerdown', 'pointerup', 'click']) addEventListener(type, event => {
              guard.missed ||= event.isTrusted && (element.disabled || !element.contains(event.target));
              if (guard.missed) {
                event.preventDefault();
                event.stopPropagation();
              } else if (type === 'click') guard.abort();
            }, { capture: true, signal: guard.signal });
            return element;
            """;

    /** These start processes for the browser's own controls, as a reserve, or for pages that it has left. */
    private static final List<String> UNUSED_FEATURES = List.of(
            "BackForwardCache",
            "InitialWebUI",
            "PreloadTopChromeWebUI",
            "RenderDocument",
            "SpareRendererForSitePerProcess",
            "WebUIOmniboxAimPopup",
            "WebUIOmniboxFullPopup",
            "WebUIOmniboxPopup",
            "WebUIReloadButton");

    /** Each attempt occupies the driver, the browser and the page, which then has less time for the awaited change. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final ChromeDriver driver;

    /** @param downloads the directory for downloaded files */
    public Browser(Path downloads) {
        var options = new ChromeOptions()
                .setBinary(Programs.require("chromium").toFile())
                .addArguments("--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage")
                .addArguments("--window-size=1400,900", "--no-proxy-server", "--ignore-certificate-errors")
                .addArguments("--disable-features=" + String.join(",", UNUSED_FEATURES))
                .addArguments("--disable-site-isolation-trials", "--disable-smooth-scrolling")
                .setExperimentalOption("prefs", Map.of("download.default_directory", downloads.toString()));
        options.setUnhandledPromptBehaviour(UnexpectedAlertBehaviour.IGNORE);
        var service = new ChromeDriverService.Builder()
                .usingDriverExecutable(Programs.require("chromedriver").toFile())
                .build();
        driver = new ChromeDriver(service, options);
        driver.manage().timeouts().scriptTimeout(Await.TIMEOUT);
    }

    /**
     * Sets the size of the viewport in CSS pixels, which may be less than a window allows, and waits for the layout.
     */
    public void resize(int width, int height) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
        script("return new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))");
    }

    /** @param scheme {@code light} or {@code dark} */
    public void preferColorScheme(String scheme) {
        var feature = Map.of("name", "prefers-color-scheme", "value", scheme);
        driver.executeCdpCommand("Emulation.setEmulatedMedia", Map.of("features", List.of(feature)));
    }

    /** Saves the viewport as a PNG file. */
    public void screenshot(Path directory, String name) {
        try {
            Files.write(Files.createDirectories(directory).resolve(name), driver.getScreenshotAs(OutputType.BYTES));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** If only the fragment changes, the page has been told when this returns. The browser itself tells it later. */
    public void open(String url) {
        driver.get(url);
        script("dispatchEvent(new Event('hashchange'))");
    }

    /** Waits until one of the elements contains all the texts. Any white space counts as one blank. */
    public void sees(String selector, String... texts) {
        await(selector + " shows " + List.of(texts), () -> texts(selector).stream()
                .anyMatch(text -> Arrays.stream(texts).allMatch(text::contains)));
    }

    public void seesNo(String selector) {
        await("there is no " + selector, () -> texts(selector).isEmpty());
    }

    /** Waits until the script returns an empty array. */
    public void findsNothing(String script) {
        try {
            await("the script finds nothing", () -> List.of().equals(script(script)));
        } catch (AssertionError e) {
            throw new AssertionError(driver.getCurrentUrl() + " has " + script(script), e);
        }
    }

    public List<String> texts(String selector) {
        var texts = script("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText ?? '')", selector);
        return ((List<?>) texts)
                .stream().map(text -> text.toString().replaceAll("\\s+", " ")).toList();
    }

    /** Clicks the first enabled element whose text starts like this. */
    public void click(String selector, String text) {
        await(selector + " \"" + text + "\" is clicked", () -> {
            if (!(script(FIND_CLICK_TARGET, selector, text) instanceof WebElement element)) return false;
            element.click();
            return !Boolean.TRUE.equals(script("window.clickGuard?.abort(); return window.clickGuard?.missed"));
        });
    }

    /** Replaces the text of a field. */
    public void type(String selector, String text) {
        send(selector, Keys.chord(Keys.CONTROL, "a") + text);
    }

    /** Sends keys to an element, or the path of a file to a file input. */
    public void send(String selector, String keys) {
        await(selector + " takes input", () -> {
            driver.findElement(By.cssSelector(selector)).sendKeys(keys);
            return true;
        });
    }

    /** Sends keys to the element that has the focus. */
    public void press(CharSequence... keys) {
        for (var key : keys) driver.switchTo().activeElement().sendKeys(key);
    }

    /** Presses a key with Ctrl and then types, wherever the focus is, even in a hidden field. */
    public void pressWithControl(CharSequence key, String thenText) {
        var actions = new Actions(driver).keyDown(Keys.CONTROL).sendKeys(key).keyUp(Keys.CONTROL);
        (thenText.isEmpty() ? actions : actions.sendKeys(thenText)).perform();
    }

    /** Waits for a question of the page, answers it, and returns its text. */
    public String answer(boolean yes) {
        var question = Await.value("a question", () -> {
            try {
                return Optional.of(driver.switchTo().alert());
            } catch (NoAlertPresentException e) {
                return Optional.empty();
            }
        });
        var text = question.getText();
        if (yes) question.accept();
        else question.dismiss();
        return text;
    }

    public Object script(String script, Object... arguments) {
        return driver.executeScript(script, arguments);
    }

    /** Waits until the windows that the page has opened are closed. */
    public void seesOneWindow() {
        await("there is one window", () -> driver.getWindowHandles().size() == 1);
    }

    /** The exceptions and policy violations since the last call. Failed requests are left out. */
    public List<String> errors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .filter(entry -> entry.getLevel().equals(Level.SEVERE))
                .map(LogEntry::getMessage)
                .filter(message -> !message.contains("Failed to load resource"))
                .toList();
    }

    private void await(String what, BooleanSupplier step) {
        try {
            Polling.await(what, Await.TIMEOUT, POLL_INTERVAL, () -> {
                try {
                    return step.getAsBoolean() ? Optional.of(true) : Optional.empty();
                } catch (NoSuchElementException | StaleElementReferenceException | ElementNotInteractableException e) {
                    return Optional.empty();
                }
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; the page shows " + texts("body"), e);
        }
    }

    @Override
    public void close() {
        driver.quit();
    }
}
