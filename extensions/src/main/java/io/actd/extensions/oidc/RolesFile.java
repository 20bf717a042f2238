package io.actd.extensions.oidc;

import static com.google.common.base.Preconditions.checkArgument;

import io.actd.extensions.api.SavedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the last valid content of {@code --oidc-roles-file}. One thread reloads it, and any may read. */
final class RolesFile {
    private static final Logger log = LoggerFactory.getLogger(RolesFile.class);

    private final Path file;
    private volatile RoleMapping current;
    private @Nullable String reportedProblem;

    /** Reads the file, and fails like {@link #read}. */
    RolesFile(Path file) {
        this.file = file;
        this.current = read(file);
    }

    /**
     * Returns the rules in a file. Blocking I/O.
     *
     * @throws IllegalArgumentException with a message for the operator
     */
    static RoleMapping read(Path file) {
        try {
            checkArgument(Files.isRegularFile(file), "there is no such regular file");
            return RoleMapping.parse(SavedText.read(file));
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "cannot use --" + OidcSettings.ROLES_FILE + " " + file + ": " + e.getMessage(), e);
        }
    }

    /** Returns the same object as long as the rules are the same. */
    RoleMapping current() {
        return current;
    }

    /** Reads the file again, and keeps the previous rules if that fails. Blocking I/O. */
    void reload() {
        try {
            var mapping = read(file);
            reportedProblem = null;
            if (mapping.equals(current)) return;
            current = mapping;
            log.atInfo().addKeyValue("rules", mapping.rules().size()).log("reloaded the roles of OIDC tokens");
        } catch (RuntimeException e) {
            if (Objects.equals(e.getMessage(), reportedProblem)) return;
            reportedProblem = e.getMessage();
            log.atWarn().addKeyValue("error", reportedProblem).log("keeping the previous roles of OIDC tokens");
        }
    }
}
