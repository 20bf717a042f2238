package io.actd.junit5;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes the JVMs that {@link TestConductor#start} runs. Immutable.
 *
 * <p>A node has the JDK and the class path of the test. Its {@code ConfigFactory.load()} returns
 * {@code application.conf}, overridden by the addresses of Artery and of the store. The variable {@code ACTD_ENDPOINTS}
 * also has the URLs of the members of {@link ActdTest}.
 */
public final class Application {
    private final String mainClass;
    private List<String> arguments = List.of();
    private List<String> jvmOptions = List.of();
    private List<Function<ActdNode, String>> configs = List.of();
    private @Nullable String actorSystem;
    private boolean embeddedStore;

    private Application(String mainClass) {
        this.mainClass = mainClass;
    }

    /** Returns an application that runs the {@code main} method of this class with these arguments. */
    public static Application of(Class<?> mainClass, String... arguments) {
        var application = new Application(mainClass.getName());
        application.arguments = List.of(arguments);
        return application;
    }

    private Application copy() {
        var copy = new Application(mainClass);
        copy.arguments = arguments;
        copy.jvmOptions = jvmOptions;
        copy.configs = configs;
        copy.actorSystem = actorSystem;
        copy.embeddedStore = embeddedStore;
        return copy;
    }

    /** Returns a copy with further options of the JVM. They override the defaults, such as {@code -Xmx1g}. */
    public Application withJvmOptions(String... options) {
        var copy = copy();
        copy.jvmOptions = Stream.concat(jvmOptions.stream(), Stream.of(options)).toList();
        return copy;
    }

    /** Returns a copy with further settings in HOCON, which override {@code application.conf}. */
    public Application withConfig(String hocon) {
        return withConfig(node -> hocon);
    }

    /** Like {@link #withConfig(String)}, for settings that differ between nodes. Each start calls the function. */
    public Application withConfig(Function<ActdNode, String> hocon) {
        var copy = copy();
        copy.configs = Stream.concat(configs.stream(), Stream.of(hocon)).toList();
        return copy;
    }

    /**
     * Returns a copy whose nodes get {@code pekko.cluster.seed-nodes}. A node forms a new cluster only if no other node
     * of this actor system runs when it starts.
     *
     * @param actorSystem the name that the application gives its actor system
     */
    public Application withSeedNodes(String actorSystem) {
        var copy = copy();
        copy.actorSystem = actorSystem;
        return copy;
    }

    /**
     * Returns a copy for an application with {@code actd-pekko-embedded}. Each member gets the name of its node, a data
     * directory, ports and the peer secret. The first nodes that start together are the initial members, so they all
     * need the role {@code actd}.
     */
    public Application withEmbeddedStore() {
        var copy = copy();
        copy.embeddedStore = true;
        return copy;
    }

    String mainClass() {
        return mainClass;
    }

    List<String> arguments() {
        return arguments;
    }

    List<String> jvmOptions() {
        return jvmOptions;
    }

    String config(ActdNode node) {
        return configs.stream().map(config -> config.apply(node)).collect(Collectors.joining("\n"));
    }

    /** Null if the nodes get no seed nodes. */
    @Nullable
    String actorSystem() {
        return actorSystem;
    }

    boolean hasEmbeddedStore() {
        return embeddedStore;
    }
}
