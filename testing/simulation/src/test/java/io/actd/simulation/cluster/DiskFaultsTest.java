package io.actd.simulation.cluster;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.persistence.testkit.SimulatedDisk.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DiskFaultsTest {
    private static final Path FILE = Path.of("/m1/file");

    private final List<Operation> reported = new ArrayList<>();
    private final DiskFaults faults =
            new DiskFaults(new SplittableRandom(1), (operation, path) -> reported.add(operation));

    @ParameterizedTest
    @EnumSource
    void injectedFailure_throwsAndNotifiesListener(Operation operation) {
        assertDoesNotThrow(() -> faults.before(operation, FILE));
        faults.fail(1000);
        assertThrows(IOException.class, () -> faults.before(operation, FILE));
        assertEquals(List.of(operation), reported);
        assertEquals(1, faults.failures());
    }

    @Test
    void faultRemoved_operationsSucceed() {
        faults.fail(1000);
        faults.fail(-1000);
        for (var operation : Operation.values()) assertDoesNotThrow(() -> faults.before(operation, FILE));
        assertEquals(List.of(), reported);
    }
}
