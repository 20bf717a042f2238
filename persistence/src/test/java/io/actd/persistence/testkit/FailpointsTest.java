package io.actd.persistence.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.persistence.environment.Failpoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailpointsTest {
    @Test
    void armedFailpoint_actsUntilDisarmed() {
        var failpoints = new Failpoints();
        var hits = new ArrayList<String>();
        failpoints.hit("wal-after-sync");
        failpoints.arm("wal-after-sync", hits::add);
        failpoints.hit("wal-after-sync");
        failpoints.hit("wal-before-write");
        failpoints.disarm("wal-after-sync");
        failpoints.hit("wal-after-sync");
        assertEquals(List.of("wal-after-sync"), hits);
    }

    @Test
    void spec_armsSeveralFailpoints() {
        var failpoints = FailpointSchedule.arm(new Failpoints(), "a-b=throw, c=sleep(0),d=throw(3)");
        assertThrows(FailpointSchedule.FailpointException.class, () -> failpoints.hit("a-b"));
        failpoints.hit("c");
        failpoints.hit("d");
        failpoints.hit("d");
        assertThrows(FailpointSchedule.FailpointException.class, () -> failpoints.hit("d"));
        FailpointSchedule.arm(new Failpoints(), "").hit("a-b");
    }

    @Test
    void failpointWithAFile_actsOnlyWhileItExists(@TempDir Path directory) throws IOException {
        var file = directory.resolve("now");
        var failpoints = FailpointSchedule.arm(new Failpoints(), "a-b=throw@" + file);
        failpoints.hit("a-b");
        Files.createFile(file);
        assertThrows(FailpointSchedule.FailpointException.class, () -> failpoints.hit("a-b"));
        Files.delete(file);
        failpoints.hit("a-b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a=", "a=stop", "a=halt(", "a=halt(x)", "A=halt", "a=halt@"})
    void malformedSpec_isRejected(String spec) {
        assertThrows(IllegalArgumentException.class, () -> FailpointSchedule.arm(new Failpoints(), spec));
    }
}
