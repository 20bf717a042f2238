package io.actd.persistence.environment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PlatformTest {
    @ParameterizedTest
    @CsvSource({
        "Linux, amd64, /usr/lib/x86_64-linux-gnu/libc.so.6, true",
        "Linux, amd64, /lib/ld-musl-x86_64.so.1, false",
        "Linux, aarch64, /usr/lib/aarch64-linux-gnu/libc.so.6, false",
        "Windows 11, amd64, '', false",
        "Mac OS X, x86_64, '', false"
    })
    void platform_suitsLevelDbOnlyWithGlibcOnAmd64(
            String os, String architecture, String libc, boolean expected, @TempDir Path dir) throws IOException {
        var mappings = Files.writeString(dir.resolve("maps"), "7f00-7f01 r-xp 00000000 fe:00 42 " + libc + "\n");
        assertEquals(expected, Platform.isGlibcOnAmd64(os, architecture, mappings));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "win64.dll",
                "osx-x86_64.jnilib",
                "osx-arm64.jnilib",
                "linux64.so",
                "linux64-musl.so",
                "linux-aarch64.so",
                "linux-aarch64-musl.so"
            })
    void supportedPlatform_hasRocksDbOnTheClassPath(String suffix) {
        assertNotNull(getClass().getResource("/librocksdbjni-" + suffix));
    }
}
