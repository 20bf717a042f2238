package io.actd.extensions.api;

import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The cluster to bootstrap or join, as given by {@code --initial-cluster}. Validation errors use etcd's messages. */
public record InitialCluster(Map<String, List<Url>> urlsByName) {

    /**
     * Returns the peer URLs of a member.
     *
     * @throws ConfigException if there is no such member, or a URL occurs twice in the cluster
     */
    public List<Url> checkedUrlsOf(String name) throws ConfigException {
        var own = urlsByName.get(name);
        if (own == null) {
            throw new ConfigException("couldn't find local name \"" + name + "\" in the initial cluster configuration");
        }
        var all = urlsByName.values().stream().flatMap(List::stream).toList();
        if (new HashSet<>(all).size() < all.size()) {
            throw new ConfigException("initial cluster " + this + " has duplicate url");
        }
        return own;
    }

    /** Returns the members, sorted by ID. */
    public List<Member> members(String token) {
        var members = new ArrayList<Member>();
        urlsByName.forEach((name, urls) -> members.add(Member.newBuilder()
                .setID(MemberIds.initial(Url.texts(urls), token))
                .setName(name)
                .addAllPeerURLs(Url.texts(urls).stream().sorted().toList())
                .build()));
        members.sort((a, b) -> Long.compareUnsigned(a.getID(), b.getID()));
        return members;
    }

    /** Returns {@code name=url,name=url}, sorted. */
    @Override
    public String toString() {
        return urlsByName.entrySet().stream()
                .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
                .sorted()
                .collect(Collectors.joining(","));
    }
}
