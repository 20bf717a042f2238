package io.actd.testkit.fault;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A sequence of faults, and what a cluster under load must do after each. {@link Scenarios} has all of them.
 *
 * @param members the number of voters for which it is written
 */
public record Scenario(String name, int members, List<Consumer<Cluster>> steps) {
    public Scenario {
        steps = List.copyOf(steps);
    }

    /** Returns a scenario that takes the steps of these in turn. They must be written for the same members. */
    public static Scenario sequence(List<Scenario> parts) {
        return new Scenario(
                parts.stream().map(Scenario::name).collect(Collectors.joining(", then ")),
                parts.getFirst().members(),
                parts.stream().flatMap(part -> part.steps().stream()).toList());
    }

    /** Begins a scenario for three members. */
    static Scenario named(String name) {
        return new Scenario(name, 3, List.of());
    }

    /** Begins a sequence of steps that other scenarios include. */
    static Scenario part() {
        return named("");
    }

    /** Takes the steps on a healthy cluster, and leaves it healthy. */
    public void playOn(Cluster cluster) {
        steps.forEach(step -> step.accept(cluster));
    }

    Scenario withMembers(int count) {
        return new Scenario(name, count, steps);
    }

    Scenario inject(Fault.Kind kind, Fault.Target target) {
        return inject(kind, target, 0);
    }

    Scenario inject(Fault.Kind kind, Fault.Target target, int argument) {
        return step(cluster -> cluster.inject(new Fault(kind, target, argument)));
    }

    Scenario heal() {
        return step(Cluster::heal);
    }

    Scenario awaitWrites(int count) {
        return await(new Condition.Writes(count));
    }

    Scenario expectNoWritesFor(Duration time) {
        return await(new Condition.NoWrites(time));
    }

    Scenario lasting(Duration time) {
        return await(new Condition.Elapsed(time));
    }

    Scenario awaitHealthyLeader() {
        return await(new Condition.HealthyLeader());
    }

    Scenario expectSameTerm() {
        return await(new Condition.SameTerm());
    }

    /** Takes the steps of another scenario. */
    Scenario then(Scenario part) {
        return step(part::playOn);
    }

    /** Takes the steps of another scenario this many times. */
    Scenario repeat(int times, Scenario part) {
        return step(cluster -> {
            for (int i = 0; i < times; i++) part.playOn(cluster);
        });
    }

    private Scenario await(Condition condition) {
        return step(cluster -> cluster.await(condition));
    }

    private Scenario step(Consumer<Cluster> step) {
        return new Scenario(
                name, members, Stream.concat(steps.stream(), Stream.of(step)).toList());
    }

    @Override
    public String toString() {
        return name;
    }
}
