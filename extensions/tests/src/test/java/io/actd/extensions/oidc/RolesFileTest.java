package io.actd.extensions.oidc;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RolesFileTest {
    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                                          | must be a list
            {role: a}                                   | must be a list
            [{role: a, claims: {sub: b}                 | not valid YAML
            [{role: a, claims: {groups: b, groups: c}}] | duplicate key
            [{role: a}]                                 | exactly the fields
            [{role: a, claims: {sub: b}, unless: c}]    | exactly the fields
            [{role: [a], claims: {sub: b}}]             | must be one name
            [{role: a, claims: {}}]                     | at least one name
            [{role: a, claims: {sub: 0123}}]            | put a number in quotes
            [{role: a, claims: {sub: }}]                | must be one text
            [{role: a, claims: {sub: [b, c]}}]          | must be one text
            """)
    void malformedRules_areRefusedWithTheReason(String yaml, String reason) throws IOException {
        var file = Files.writeString(dir.resolve("roles"), yaml);

        var message = assertThrows(IllegalArgumentException.class, () -> RolesFile.read(file))
                .getMessage();

        assertTrue(message.contains("--oidc-roles-file") && message.contains(reason), message);
    }

    @Test
    void reload_takesOnlyValidAndDifferentRules() throws IOException {
        var file = Files.writeString(dir.resolve("roles"), "[{role: a, claims: {sub: b}}]");
        var roles = new RolesFile(file);
        var first = roles.current();

        for (var text : List.of("- role: a\r\n  claims:\r\n    sub: b\r\n", "", "- role:")) {
            Files.writeString(file, text, UTF_16);
            roles.reload();
            assertSame(first, roles.current());
        }
        Files.writeString(file, "[]", UTF_16);
        roles.reload();
        assertEquals(List.of(), roles.current().rules());
    }
}
