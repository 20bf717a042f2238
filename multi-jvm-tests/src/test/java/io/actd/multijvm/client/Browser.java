package io.actd.multijvm.client;

import java.io.File;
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
import org.openqa.selenium.NoSuchElementException;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/** A headless Chromium. Elements are named by CSS selectors, and every step waits until it is possible. */
public final class Browser implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final ChromeDriver driver;

    /** @param downloads the directory for downloaded files */
    public Browser(Path downloads) {
        var options = new ChromeOptions()
                .setBinary(program("chromium").orElseThrow())
                .addArguments("--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage")
                .addArguments("--window-size=1400,900", "--no-proxy-server", "--ignore-certificate-errors")
                .setExperimentalOption("prefs", Map.of("download.default_directory", downloads.toString()));
        var service = new ChromeDriverService.Builder()
                .usingDriverExecutable(program("chromedriver").orElseThrow())
                .build();
        driver = new ChromeDriver(service, options);
    }

    public static boolean isInstalled() {
        return program("chromium").isPresent() && program("chromedriver").isPresent();
    }

    private static Optional<File> program(String name) {
        return Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .map(Path::toFile)
                .findFirst();
    }

    public void open(String url) {
        driver.get(url);
    }

    /** Waits until one of the elements contains all the texts. Any white space counts as one blank. */
    public void sees(String selector, String... texts) {
        await(selector + " shows " + List.of(texts), () -> texts(selector).stream()
                .anyMatch(text -> Arrays.stream(texts).allMatch(text::contains)));
    }

    public void seesNo(String selector) {
        await("there is no " + selector, () -> texts(selector).isEmpty());
    }

    public List<String> texts(String selector) {
        var texts = script("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText ?? '')", selector);
        return ((List<?>) texts)
                .stream().map(text -> text.toString().replaceAll("\\s+", " ")).toList();
    }

    /** Clicks the first enabled element whose text starts like this. */
    public void click(String selector, String text) {
        var find = "return [...document.querySelectorAll(arguments[0])]"
                + ".find(e => !e.disabled && e.innerText.trim().startsWith(arguments[1]))";
        await(selector + " \"" + text + "\" is clicked", () -> {
            if (!(script(find, selector, text) instanceof WebElement element)) return false;
            element.click();
            return true;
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

    public Object script(String script, Object... arguments) {
        return driver.executeScript(script, arguments);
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
            Await.until(what, TIMEOUT, () -> {
                try {
                    return step.getAsBoolean();
                } catch (NoSuchElementException | StaleElementReferenceException | ElementNotInteractableException e) {
                    return false;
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
