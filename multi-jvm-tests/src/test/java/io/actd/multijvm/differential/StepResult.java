package io.actd.multijvm.differential;

import com.google.protobuf.Message;
import io.grpc.Status;

/** The result of a step at one server. */
sealed interface StepResult {

    /** A successful response. */
    record Success(Message message) implements StepResult {
        @Override
        public String toString() {
            return Differences.oneLine(message);
        }
    }

    /** An error status. */
    record Failure(Status.Code code, String text) implements StepResult {
        static Failure of(Status status) {
            String description = status.getDescription();
            return new Failure(status.getCode(), description == null ? "" : description);
        }
    }
}
