package io.actd.extensions.api.tool;

import io.actd.grpc.client.RpcClient;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberListRequest;
import java.util.List;
import java.util.stream.Collectors;

/** Translates between the IDs and the names of members. A member has no name until it has started. */
public record MemberNames(List<Member> members) {
    /** Asks one member for its view, which needs no quorum. */
    public static MemberNames read(RpcClient client) {
        return new MemberNames(client.call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
                .getMembersList());
    }

    /**
     * Returns the ID for a name or a hexadecimal ID. A name such as {@code db} is also a number, so the order is: the
     * ID of a member, a name, and then any other ID, which the server will reject.
     *
     * @param errorPrefix with {@code errorSuffix}, etcdctl's text around the error for an invalid ID
     * @throws CommandException if the argument is none of these, or several members have that name
     */
    public long id(String arg, String errorPrefix, String errorSuffix) {
        boolean isId = members.stream()
                .anyMatch(member -> Long.toHexString(member.getID()).equals(arg));
        var named = members.stream()
                .filter(member -> !arg.isEmpty() && member.getName().equals(arg))
                .toList();
        if (isId || named.isEmpty()) {
            var advice = "\nNo member has that name. The members are " + text(members) + ".";
            return GoText.number(arg, 16, false, errorPrefix, errorSuffix + advice, CommandException.BAD_ARGUMENTS);
        }
        if (named.size() > 1) {
            throw CommandException.badArguments("several members have that name; use the ID of one: " + text(named));
        }
        return named.getFirst().getID();
    }

    /** Returns {@code NAME (ID)}, or only the ID if there is no name. */
    public String text(long id) {
        return members.stream()
                .filter(member -> member.getID() == id)
                .findFirst()
                .map(MemberNames::text)
                .orElse(Long.toHexString(id));
    }

    public static String text(Member member) {
        var id = Long.toHexString(member.getID());
        return member.getName().isEmpty() ? id : member.getName() + " (" + id + ")";
    }

    private static String text(List<Member> some) {
        return some.stream().map(MemberNames::text).collect(Collectors.joining(", "));
    }
}
