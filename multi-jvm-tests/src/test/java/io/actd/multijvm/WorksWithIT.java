package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.actd.multijvm.server.ExternalCommand;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs one program of {@code testing/works-with}, which also shows that the script and its cluster still work. */
@Tag("slow")
class WorksWithIT {
    @Test
    void jetcdOnOneMember_passes() {
        var java = Path.of(System.getProperty("java.home"), "bin");
        var result = ExternalCommand.run(
                List.of("../testing/works-with", "jetcd", "--on", "one", "--no-table"),
                Map.of("PATH", java + ":" + System.getenv("PATH")),
                "");

        assertEquals(0, result.exitCode(), result.all());
        assumeFalse(result.out().contains("skipped: "), result.out());
    }
}
