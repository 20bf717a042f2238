package io.actd.akka;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/** The stored classes of the test application, which are the same under Akka and Pekko. */
public sealed interface Cart {
    /** An event. */
    record Added(@JsonProperty("item") String item) implements Cart {}

    /** A snapshot or a durable state. */
    record Contents(@JsonProperty("items") List<String> items) implements Cart {}
}
