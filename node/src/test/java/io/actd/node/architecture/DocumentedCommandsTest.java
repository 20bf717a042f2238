package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.documents;
import static io.actd.node.architecture.Repository.read;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Readers paste whole blocks into a shell, which goes on after a failure. This test matches known commands, and does
 * not parse the shell's syntax.
 */
class DocumentedCommandsTest {
    private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n(.*?)```");
    private static final Pattern DESTRUCTIVE = Pattern.compile(
            "(?<![^\\s(])(rm|mv|cp|ln|kill|stop|restart|drain|remove|del|delete|DELETE|compaction|undo|restore|uninstall|push"
                    + "|helm upgrade|snapshot save|auth enable|--force-new-cluster)(?!\\S)");
    private static final Pattern UNCHECKED_VARIABLE = Pattern.compile("\\$(\\w|\\{\\w+})");
    private static final Pattern LITERAL_ASSIGNMENTS = Pattern.compile("(export )?(\\w+=[^\\s$`]+ *)+");

    @Test
    void pastedBlocks_destroyNothingAfterAFailure() {
        var unsafe = documents().stream()
                .flatMap(page -> BLOCK.matcher(read(page))
                        .results()
                        .flatMap(block -> unsafeCommands(block.group(1)).stream())
                        .map(command -> ROOT.relativize(page) + ": " + command))
                .toList();
        assertEquals(List.of(), unsafe, "join the commands with &&, and read variables as ${NAME:?}");
    }

    @Test
    void brokenChainOrUncheckedVariable_isFound() {
        assertEquals(List.of("ls && rm a"), unsafeCommands("verify\nls &&\nrm a"));
        assertEquals(List.of("rm a"), unsafeCommands("verify && # a comment\nrm a"));
        assertEquals(List.of("rm $A/b"), unsafeCommands("rm $A/b"));
        assertEquals(List.of(), unsafeCommands("A=a\nverify \\\n  a &&\nrm ${A:?}/b\nls # no rm"));
    }

    private static List<String> unsafeCommands(String block) {
        var unsafe = new ArrayList<String>();
        boolean mayHaveFailed = false;
        var chains = block.replace("\\\n", " ").replaceAll("(&&|\\|)\n *", "$1 ");
        for (var line : chains.lines().toList()) {
            var command = line.replaceFirst("(^| )#.*", "").strip();
            if (command.isEmpty() || LITERAL_ASSIGNMENTS.matcher(command).matches()) continue;
            if (DESTRUCTIVE.matcher(command).find()
                    && (mayHaveFailed || UNCHECKED_VARIABLE.matcher(command).find())) {
                unsafe.add(command);
            }
            mayHaveFailed = true;
        }
        return unsafe;
    }
}
