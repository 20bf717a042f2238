package io.actd.extensions.api;

import com.google.protobuf.Message;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberListener;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberExtensions;
import io.actd.actors.member.MembershipController;
import io.actd.grpc.config.ApiExtensions;
import io.actd.grpc.config.HttpHandler;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Environment;
import io.actd.requests.CallListener;
import io.actd.requests.ExternalTokens;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.StateExtension;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Collects what the extensions add to one member. Extensions call it only during {@link Extension#setUp}. Afterwards
 * the node passes the result to the core, and runs the tasks. Not thread-safe.
 */
public final class MemberSetup {
    /** A step in the start of a member. It may block. */
    @FunctionalInterface
    public interface StartTask {
        /**
         * Runs the step on a member that has opened its store.
         *
         * @throws IOException to fail the start, with a message for the operator
         */
        void run(OpenedMember member) throws IOException;
    }

    private final Flags flags;
    private final MetricRegistry metrics;
    private final Environment environment;

    private final List<StateExtension> state = new ArrayList<>();
    private final List<MemberListener> memberListeners = new ArrayList<>();
    private final List<CallListener> callListeners = new ArrayList<>();
    private final List<RpcMethod<?>> methods = new ArrayList<>();
    private final List<Function<RequestProcessor, HttpHandler>> httpHandlers = new ArrayList<>();
    private final List<BiConsumer<Path, Path>> startingTasks = new ArrayList<>();
    private final List<StartTask> openedTasks = new ArrayList<>();
    private final List<StartTask> servingTasks = new ArrayList<>();
    private final List<Runnable> closedTasks = new ArrayList<>();
    private final List<Consumer<KeyFileReport>> keyFileChecks = new ArrayList<>();
    private final Map<Class<?>, Object> provided = new HashMap<>();

    private MembershipController controller = MembershipController.NONE;
    private @Nullable ExternalTokens externalTokens;

    private MemberSetup(Flags flags, MetricRegistry metrics, Environment environment) {
        this.flags = flags;
        this.metrics = metrics;
        this.environment = environment;
    }

    /**
     * Sets up these extensions, in order, for one member.
     *
     * @throws java.io.UncheckedIOException if an extension fails the start
     */
    public static MemberSetup of(
            List<Extension> extensions, Flags flags, MetricRegistry metrics, Environment environment) {
        var setup = new MemberSetup(flags, metrics, environment);
        for (var extension : extensions) {
            setup.state.addAll(extension.state());
            extension.setUp(setup);
        }
        return setup;
    }

    /** Returns the flags of the member, which {@link Extension#validate} has accepted. */
    public Flags flags() {
        return flags;
    }

    /** Returns the registry that {@code /metrics} serves. */
    public MetricRegistry metrics() {
        return metrics;
    }

    /** Returns the clock, the disk and the memory budgets of the member. */
    public Environment environment() {
        return environment;
    }

    /** Serves a method over gRPC and JSON. It replaces a method of the core that has the same name. */
    public void addMethod(RpcMethod<?> method) {
        methods.add(method);
    }

    /** Serves paths on the client ports, unless the JSON gateway is disabled. */
    public void addHttpHandler(Function<RequestProcessor, HttpHandler> handler) {
        httpHandlers.add(handler);
    }

    /** Observes the calls of clients. */
    public void addCallListener(CallListener listener) {
        callListeners.add(listener);
    }

    /** Accepts the tokens of an outside issuer besides the member's own. Only one extension may do that. */
    public void setExternalTokens(ExternalTokens tokens) {
        externalTokens = tokens;
    }

    /**
     * Observes the events of the member's actors. The listener runs on the thread that caused the event, so it must be
     * thread-safe and must not block.
     */
    public void addMemberListener(Consumer<MemberEvent> listener) {
        memberListeners.add(listener::accept);
    }

    /**
     * Returns a function that delivers a message to the member listeners of all extensions, as a
     * {@link MemberEvent.FromExtension}. Use the function only after the setup has ended.
     */
    public Consumer<Message> eventPublisher() {
        var all = MemberListener.all(memberListeners);
        return message -> all.onEvent(new MemberEvent.FromExtension(message));
    }

    /** Lets actors change the membership without an operator. Only one extension may do that. */
    public void setMembershipController(MembershipController actors) {
        controller = actors;
    }

    /**
     * Runs a task before the member opens or creates its files. It takes the data directory and the directory of the
     * WAL. The task may block, and fails the start by throwing an {@link java.io.UncheckedIOException} with a message
     * for the operator.
     */
    public void onStarting(BiConsumer<Path, Path> task) {
        startingTasks.add(task);
    }

    /** Runs the tasks of {@link #onStarting}. */
    public void starting(MemberConfig config) {
        startingTasks.forEach(task -> task.accept(config.dataDir(), config.walDir()));
    }

    /** Runs a task when the member has opened its store. The member may have no leader yet, and its store may lag. */
    public void onOpened(StartTask task) {
        openedTasks.add(task);
    }

    /** Runs a task when the member has joined its cluster, just before it opens its client ports. */
    public void onServing(StartTask task) {
        servingTasks.add(task);
    }

    /** Runs a task when the member has stopped, or has failed to start. It may block for a few seconds. */
    public void onClosed(Runnable task) {
        closedTasks.add(task);
    }

    /**
     * Has {@code actdctl doctor} cover files with keys, certificates or secrets. The check runs every few seconds once
     * the member has opened its store, and may block.
     */
    public void addKeyFileCheck(Consumer<KeyFileReport> check) {
        keyFileChecks.add(check);
    }

    /** Runs the checks of {@link #addKeyFileCheck}. Thread-safe once the setup has ended. */
    public void checkKeyFiles(KeyFileReport report) {
        keyFileChecks.forEach(check -> check.accept(report));
    }

    /** Offers an object to the extensions that come later in the list, and to tests. */
    public <T> void provide(Class<T> type, T object) {
        provided.put(type, object);
    }

    /** Returns the object that an extension has offered; empty if that extension is not in the list. */
    public <T> Optional<T> find(Class<T> type) {
        return Optional.ofNullable(provided.get(type)).map(type::cast);
    }

    /** Returns what the extensions add to the state machine and the actors. */
    public MemberExtensions forMember() {
        return new MemberExtensions(state, memberListeners, controller);
    }

    /**
     * Returns what the extensions add to the requests and the transports.
     *
     * @throws IllegalArgumentException if two extensions have added the same method
     */
    public ApiExtensions forApi() {
        return new ApiExtensions(RpcMethods.with(methods), callListeners, httpHandlers, externalTokens);
    }

    /**
     * Runs the tasks of {@link #onOpened}, and stops at the first that fails.
     *
     * @throws IOException with that task's message for the operator
     */
    public void opened(OpenedMember member) throws IOException {
        for (var task : openedTasks) task.run(member);
    }

    /** Runs the tasks of {@link #onClosed}. */
    public void closed() {
        closedTasks.forEach(Runnable::run);
    }

    /**
     * Runs the tasks of {@link #onServing}, and stops at the first that fails.
     *
     * @throws IOException with that task's message for the operator
     */
    public void serving(OpenedMember member) throws IOException {
        for (var task : servingTasks) task.run(member);
    }
}
