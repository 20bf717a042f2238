package io.actd.extensions.managed;

import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.MembershipMode.JoinRules;
import io.actd.actors.bootstrap.MembershipMode.RunningRules;
import io.actd.actors.bootstrap.StartContext;
import io.actd.actors.member.MemberApi;
import io.actd.extensions.api.AutoJoin;
import io.actd.extensions.api.Url;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ProcessFlags;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Managed membership as the start protocol and the process see it. {@code --voters} turns it on.
 *
 * @param processFlags what this process tells the others about itself
 * @param discovery returns the current discovery URLs, and at least one
 */
record ManagedMode(ProcessFlags processFlags, Supplier<List<Url>> discovery, String zone) implements AutoJoin {
    @Override
    public List<Url> discoveryUrls() {
        return discovery.get();
    }

    @Override
    public String flag() {
        return "--voters";
    }

    @Override
    public List<Member> initialMembers() {
        return initialMembers(processFlags);
    }

    /**
     * Returns the members that a process with these flags bootstraps with. Their IDs derive from their names and the
     * token.
     */
    static List<Member> initialMembers(ProcessFlags flags) {
        return flags.getInitialMembersList().stream()
                .map(name -> Member.newBuilder()
                        .setID(MembershipMode.initialMemberId(List.of(name), "," + flags.getToken()))
                        .setName(name)
                        .build())
                .toList();
    }

    @Override
    public JoinRules joinRules(StartContext context, Joiner joiner) {
        return new ManagedJoinRules(context, processFlags, joiner);
    }

    @Override
    public RunningRules runningRules(StartContext context, long memberId) {
        return new ManagedRunningRules(context, memberId);
    }

    @Override
    public JoinHandler joinHandler(Clock clock, Duration electionTimeout) {
        return new JoinAcceptor(processFlags, clock, electionTimeout);
    }

    @Override
    public Optional<String> exitMessage(MemberApi member, String removed) {
        var table = ManagedTable.of(member);
        if (!table.isEnabled()) return Optional.of(removed);
        return table.isDrained(processFlags.getName()) ? Optional.of(removed + ": it was drained") : Optional.empty();
    }
}
