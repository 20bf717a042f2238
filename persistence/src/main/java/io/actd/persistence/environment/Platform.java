package io.actd.persistence.environment;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/** The differences between operating systems that concern a member. */
public final class Platform {
    /** Windows has no POSIX permissions, and can neither open a directory nor rename one that has an open file. */
    public static final boolean IS_WINDOWS = System.getProperty("os.name").startsWith("Windows");

    private Platform() {}

    /**
     * Returns the attributes for a new file with mode 0600. On Windows there are none: it inherits its directory's ACL.
     */
    public static FileAttribute<?>[] ownerOnlyFile() {
        return permissions("rw-------");
    }

    /** Like {@link #ownerOnlyFile}, for a directory with mode 0700. */
    public static FileAttribute<?>[] ownerOnlyDirectory() {
        return permissions("rwx------");
    }

    private static FileAttribute<?>[] permissions(String mode) {
        if (IS_WINDOWS) return new FileAttribute<?>[0];
        return new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))};
    }

    /** Returns whether this JVM runs on Linux for x86-64 with glibc, as opposed to musl. Blocking I/O. */
    public static boolean isGlibcOnAmd64() {
        return isGlibcOnAmd64(System.getProperty("os.name"), System.getProperty("os.arch"), Path.of("/proc/self/maps"));
    }

    /** A host may have both C libraries, so this looks at the one that the process has mapped. */
    static boolean isGlibcOnAmd64(String os, String architecture, Path mappings) {
        if (!os.equals("Linux") || !architecture.equals("amd64")) return false;
        try {
            return !Files.readString(mappings, StandardCharsets.ISO_8859_1).contains("/ld-musl-");
        } catch (IOException unknown) {
            return false;
        }
    }
}
