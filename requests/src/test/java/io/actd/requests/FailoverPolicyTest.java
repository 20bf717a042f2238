package io.actd.requests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.api.Fitness;
import io.actd.actors.api.Problem;
import io.actd.requests.FailoverPolicy.Action;
import io.actd.requests.FailoverPolicy.Client;
import io.actd.requests.FailoverPolicy.Kind;
import io.actd.requests.FailoverPolicy.Situation;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decision table for calls. A star stands for all values. */
class FailoverPolicyTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # client               | call                                  | problem                    | action
            ETCD_GO ACTD GRPC_JAVA | READ WRITE LOGIN KEEP_ALIVE NEW_WATCH | CUT_OFF STALLED CORRUPT    | REFUSE
            ETCD_GO ACTD GRPC_JAVA | OPEN_WATCH                            | CUT_OFF STALLED QUOTA      | REFUSE_IF_RESUMABLE
            ETCD_GO ACTD GRPC_JAVA | OPEN_WATCH                            | CORRUPT FULL_DISK          | REFUSE
            JSON OTHER             | OPEN_WATCH                            | CUT_OFF STALLED QUOTA      | SERVE
            JSON OTHER             | OPEN_WATCH                            | CORRUPT FULL_DISK          | FAIL
            JSON                   | READ WRITE LOGIN KEEP_ALIVE           | CUT_OFF FAR_BEHIND CORRUPT | REFUSE
            JSON                   | *                                     | STALLED                    | SERVE
            JSON                   | NEW_WATCH                             | CUT_OFF FAR_BEHIND         | SERVE
            JSON                   | NEW_WATCH                             | CORRUPT FULL_DISK          | REFUSE
            OTHER                  | *                                     | CUT_OFF FAR_BEHIND STALLED | SERVE
            OTHER                  | *                                     | CORRUPT FULL_DISK          | FAIL
            ACTD                   | LOCK_WAIT                             | CUT_OFF STALLED CORRUPT    | REFUSE
            ETCD_GO GRPC_JAVA JSON | LOCK_WAIT                             | CUT_OFF STALLED            | SERVE
            ETCD_GO GRPC_JAVA JSON | LOCK_WAIT                             | CORRUPT                    | FAIL
            *                      | OBSERVE                               | CUT_OFF STALLED            | SERVE
            *                      | OBSERVE                               | CORRUPT                    | FAIL
            """)
    void otherMembersMayServe_clientMovesIfItCan(String clients, String calls, String problems, Action expected) {
        for (var type : values(ClientType.class, clients)) {
            assertDecision(expected, new Client(type, false, false), calls, problems, true);
        }
    }

    @ParameterizedTest
    @CsvSource({"FAR_BEHIND STALLED, SERVE", "CORRUPT FULL_DISK, FAIL"})
    void noOtherMemberServes_nobodyMoves(String problems, Action expected) {
        for (var type : ClientType.values()) {
            assertDecision(expected, new Client(type, false, false), "*", problems, false);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # call                      | problem                 | action
            READ WRITE LOGIN KEEP_ALIVE | CUT_OFF STALLED CORRUPT | PAUSE
            NEW_WATCH                   | CUT_OFF STALLED         | SERVE_BRIEFLY
            NEW_WATCH                   | CORRUPT                 | PAUSE
            """)
    void goClientKeepsReturning_refusalIsOnlyDelayed(String calls, String problems, Action expected) {
        assertDecision(expected, new Client(ClientType.ETCD_GO, false, true), calls, problems, true);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # client        | returns | call                            | cut off | timeouts | action
            *               | false   | STATUS                          | false   | 0        | NO_LEADER
            *               | false   | READ WRITE LOGIN                | false   | 0        | SERVE
            *               | false   | READ WRITE LOGIN                | false   | 1        | NO_LEADER
            *               | false   | KEEP_ALIVE NEW_WATCH OPEN_WATCH | false   | 2        | SERVE
            *               | false   | *                               | false   | 3        | NO_LEADER
            *               | false   | OPEN_WATCH                      | true    | 3        | NO_LEADER
            GRPC_JAVA OTHER | false   | READ WRITE                      | true    | 0        | NO_LEADER
            ETCD_GO         | false   | READ WRITE LOGIN NEW_WATCH      | true    | 3        | REFUSE
            ETCD_GO         | true    | READ WRITE                      | true    | 0        | NO_LEADER
            ETCD_GO         | true    | LOGIN KEEP_ALIVE                | true    | 2        | PAUSE
            ETCD_GO         | true    | *                               | true    | 3        | NO_LEADER
            """)
    void callRequiresALeader_failsOnceTheElectionIsOverdue(
            String clients, boolean returns, String calls, boolean cutOff, int timeouts, Action expected) {
        var fitness = new Fitness(
                cutOff ? Set.of(Problem.NO_LEADER, Problem.CUT_OFF) : Set.of(Problem.NO_LEADER), true, timeouts, 0);
        var member = new Situation(cutOff ? Problem.CUT_OFF : null, false, fitness);
        for (var type : values(ClientType.class, clients)) {
            assertDecision(expected, new Client(type, true, returns), calls, member);
        }
    }

    private static void assertDecision(
            Action expected, Client client, String calls, String problems, boolean othersMayServe) {
        for (var problem : values(Problem.class, problems)) {
            var fitness = new Fitness(Set.of(problem), othersMayServe, 0, 0);
            assertDecision(expected, client, calls, new Situation(problem, problem != Problem.CUT_OFF, fitness));
        }
    }

    private static void assertDecision(Action expected, Client client, String calls, Situation member) {
        for (var call : values(Kind.class, calls)) {
            assertEquals(
                    expected, FailoverPolicy.decide(client, call, member), call + " of " + client + " in " + member);
        }
    }

    private static <E extends Enum<E>> List<E> values(Class<E> type, String names) {
        return names.equals("*")
                ? List.of(type.getEnumConstants())
                : Stream.of(names.split(" "))
                        .map(name -> Enum.valueOf(type, name))
                        .toList();
    }
}
