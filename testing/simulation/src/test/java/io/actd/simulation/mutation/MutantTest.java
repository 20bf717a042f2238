package io.actd.simulation.mutation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MutantTest {
    private static final List<String> PATCH = """
            Reference: D1
            Description: One becomes two.
            Members: 5
            Environment: RAFT_CORE
            Scenario: D16

            --- a/some/File.java
            +++ b/some/File.java
            @@ -10,3 +10,4 @@
             begin

            -one
            +two
            +three
             end
            """.lines().toList();

    @TempDir
    Path root;

    @BeforeEach
    void project() throws IOException {
        Files.createDirectories(root.resolve("some"));
    }

    private void write(String text) throws IOException {
        Files.writeString(root.resolve("some/File.java"), text);
    }

    @Test
    void header_isParsed() {
        var mutant = Mutant.parse("name", PATCH);
        assertEquals("D1", mutant.reference());
        assertEquals("One becomes two.", mutant.description());
        assertEquals(5, mutant.members());
        assertEquals(Mutant.Environment.RAFT_CORE, mutant.environment());
        assertEquals("D16", mutant.scenario());
        assertEquals(1, mutant.hunks().size());
    }

    @Test
    void movedLines_areStillPatched() throws IOException {
        write("new\nbegin\n\none\nend\nbegin\n");
        assertEquals(
                "new\nbegin\n\ntwo\nthree\nend\nbegin\n",
                Mutant.parse("name", PATCH).applyTo(root).get("some/File.java"));
    }

    @Test
    void missingOrAmbiguousLines_areRejected() throws IOException {
        var mutant = Mutant.parse("name", PATCH);
        write("begin\n\nanother\nend\n");
        assertThrows(IllegalStateException.class, () -> mutant.applyTo(root));
        write("begin\n\none\nend\nbegin\n\none\nend\n");
        assertThrows(IllegalStateException.class, () -> mutant.applyTo(root));
    }
}
