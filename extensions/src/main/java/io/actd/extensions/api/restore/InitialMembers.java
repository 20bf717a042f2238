package io.actd.extensions.api.restore;

import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.InitialCluster;
import io.actd.extensions.api.Url;
import io.actd.extensions.api.tool.CommandException;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.ResponseHeader;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.List;
import java.util.TreeMap;

/**
 * The members of a new cluster, from {@code --initial-cluster}. Every member computes the same IDs (spec OP-38).
 *
 * @param self the ID of the member named by {@code --name}
 * @param members sorted by ID
 */
public record InitialMembers(long self, long clusterId, List<Member> members) {
    /** The term of the entries that add the members. It must be the same on all of them, whenever each is restored. */
    private static final long TERM = 1;

    public static InitialMembers of(String name, String initialCluster, String token, String advertised) {
        try {
            var cluster = new InitialCluster(Url.parseMap(initialCluster));
            var advertisedUrls = texts(Url.parseList(advertised));
            var own = texts(cluster.checkedUrlsOf(name));
            if (!advertisedUrls.equals(own)) {
                throw CommandException.error("--initial-cluster has " + name + "=" + String.join("," + name + "=", own)
                        + " but missing from --initial-advertise-peer-urls=" + String.join(",", advertisedUrls));
            }
            var members = cluster.members(token);
            long clusterId =
                    MemberIds.cluster(members.stream().map(Member::getID).toList());
            return new InitialMembers(MemberIds.initial(own, token), clusterId, members);
        } catch (BadValueException | ConfigException e) {
            throw CommandException.error(String.valueOf(e.getMessage()));
        }
    }

    private static List<String> texts(List<Url> urls) {
        return urls.stream().map(Url::text).sorted().toList();
    }

    /** Returns the marker that the first start compares with its flags. */
    public MarkerFile.Members marker() {
        var urls = new TreeMap<String, List<String>>();
        members.forEach(member -> urls.put(member.getName(), member.getPeerURLsList()));
        var own = members.stream().filter(member -> member.getID() == self).findFirst();
        return new MarkerFile.Members(own.orElseThrow().getName(), urls);
    }

    /** A store that holds only these members, as if the log of the new cluster had added them. */
    public BufferedBackend store() {
        var environment = DataDirBuilder.ENVIRONMENT;
        var buffer = BufferedBackend.inMemory();
        var state = StateMachine.open(
                buffer, environment, StateMachine.Options.DEFAULTS, revision -> ResponseHeader.getDefaultInstance());
        long index = 0;
        for (var member : members) {
            var change = Payload.of(ConfChanges.bootstrap(member));
            state.apply(new Entry(TERM, ++index, Entry.Type.CONF_CHANGE, change));
        }
        state.beginFlush(() -> false); // adds the record with the applied index
        return buffer;
    }
}
