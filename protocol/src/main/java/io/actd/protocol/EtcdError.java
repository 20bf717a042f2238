package io.actd.protocol;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Every error that a client can receive, with etcd's exact text and gRPC code (spec errors.md). Clients identify an
 * error by its text and decide whether to retry by its code (spec E0.1), so both are part of the API contract.
 */
public enum EtcdError {
    // request validation
    KEY_NOT_PROVIDED(1, 3, "etcdserver: key is not provided"),
    KEY_NOT_FOUND(2, 3, "etcdserver: key not found"),
    VALUE_PROVIDED(3, 3, "etcdserver: value is provided"),
    LEASE_PROVIDED(4, 3, "etcdserver: lease is provided"),
    TOO_MANY_OPS(5, 3, "etcdserver: too many operations in txn request"),
    DUPLICATE_KEY(6, 3, "etcdserver: duplicate key given in txn request"),
    INVALID_SORT_OPTION(7, 3, "etcdserver: invalid sort option"),
    INVALID_CLIENT_API_VERSION(8, 3, "etcdserver: invalid client api version"),
    REQUEST_TOO_LARGE(9, 3, "etcdserver: request is too large"),
    BAD_MEMBER_URLS(10, 3, "etcdserver: given member URLs are invalid"),
    STREAM_SORT_UNSUPPORTED(11, 12, "RangeStream does not support custom sort orders"),
    STREAM_FILTER_UNSUPPORTED(12, 12, "RangeStream does not support revision filters"),
    UNKNOWN_METHOD(13, 2, "etcdserver: unknown method"),
    INVALID_ALARM_ACTION(14, 3, "etcdserver: invalid alarm action"),

    // mvcc
    COMPACTED(15, 11, "etcdserver: mvcc: required revision has been compacted"),
    FUTURE_REVISION(16, 11, "etcdserver: mvcc: required revision is a future revision"),
    NO_SPACE(17, 8, "etcdserver: mvcc: database space exceeded"),
    CORRUPT(18, 15, "etcdserver: corrupt cluster"),

    // leases
    LEASE_NOT_FOUND(19, 5, "etcdserver: requested lease not found"),
    LEASE_EXISTS(20, 9, "etcdserver: lease already exists"),
    LEASE_TTL_TOO_LARGE(21, 11, "etcdserver: too large lease TTL"),
    /** Only in actd: the response would not fit into the member's memory. */
    LEASE_LIST_TOO_LARGE(110, 8, "etcdserver: too many leases or lease keys for one response"),
    NOT_PRIMARY_LESSOR(22, 2, "not a primary lessor"),

    // membership
    MEMBER_EXISTS(24, 9, "etcdserver: member ID already exist"),
    PEER_URL_EXISTS(25, 9, "etcdserver: Peer URLs already exists"),
    NOT_ENOUGH_STARTED(26, 2, "etcdserver: re-configuration failed due to not enough started members"),
    UNHEALTHY(27, 14, "etcdserver: unhealthy cluster"),
    MEMBER_NOT_FOUND(28, 5, "etcdserver: member not found"),
    MEMBER_NOT_LEARNER(29, 9, "etcdserver: can only promote a learner member"),
    LEARNER_NOT_READY(30, 9, "etcdserver: can only promote a learner member which is in sync with leader"),
    TOO_MANY_LEARNERS(31, 9, "etcdserver: too many learner members in cluster"),
    NOT_SUPPORTED_FOR_LEARNER(32, 9, "etcdserver: rpc not supported for learner"),

    // auth
    ROOT_USER_MISSING(34, 9, "etcdserver: root user does not exist"),
    ROOT_ROLE_MISSING(35, 9, "etcdserver: root user does not have root role"),
    USER_EXISTS(36, 9, "etcdserver: user name already exists"),
    USER_EMPTY(37, 3, "etcdserver: user name is empty"),
    USER_NOT_FOUND(38, 9, "etcdserver: user name not found"),
    ROLE_EXISTS(39, 9, "etcdserver: role name already exists"),
    ROLE_NOT_FOUND(40, 9, "etcdserver: role name not found"),
    ROLE_EMPTY(41, 3, "etcdserver: role name is empty"),
    AUTH_FAILED(42, 3, "etcdserver: authentication failed, invalid user ID or password"),
    PERMISSION_NOT_GIVEN(43, 3, "etcdserver: permission not given"),
    PERMISSION_DENIED(44, 7, "etcdserver: permission denied"),
    ROLE_NOT_GRANTED(45, 9, "etcdserver: role is not granted to the user"),
    PERMISSION_NOT_GRANTED(46, 9, "etcdserver: permission is not granted to the role"),
    AUTH_NOT_ENABLED(47, 9, "etcdserver: authentication is not enabled"),
    INVALID_AUTH_TOKEN(48, 16, "etcdserver: invalid auth token"),
    INVALID_AUTH_MANAGEMENT(49, 3, "etcdserver: invalid auth management"),
    AUTH_OLD_REVISION(50, 3, "etcdserver: revision of auth store is old"),
    NO_PASSWORD_USER(68, 2, "auth: authentication failed, password was given for no password user"),
    PASSWORD_TOO_LONG(69, 2, "bcrypt: password length exceeds 72 bytes"),
    VERIFY_ONLY_KEY(70, 2, "auth: token signing attempted with verify-only key"),
    /** Only in actd. */
    AUTH_STORE_FULL(
            80,
            8,
            "etcdserver: no memory for more users, roles, permissions or alarms;"
                    + " delete some, or give every member a larger heap"),

    // availability
    NO_LEADER(51, 14, "etcdserver: no leader"),
    NOT_LEADER(52, 9, "etcdserver: not leader"),
    LEADER_CHANGED(53, 14, "etcdserver: leader changed"),
    NOT_CAPABLE(54, 9, "etcdserver: not capable"),
    STOPPED(55, 14, "etcdserver: server stopped"),
    TIMEOUT(56, 14, "etcdserver: request timed out"),
    TIMEOUT_LEADER_FAIL(57, 14, "etcdserver: request timed out, possibly due to previous leader failure"),
    TIMEOUT_CONNECTION_LOST(58, 14, "etcdserver: request timed out, possibly due to connection lost"),
    TIMEOUT_LEADER_TRANSFER(59, 2, "etcdserver: request timed out, leader transfer took too long"),
    BAD_TRANSFEREE(60, 9, "etcdserver: bad leader transferee"),
    TOO_MANY_REQUESTS(61, 2, "etcdserver: too many requests"),
    PROPOSAL_DROPPED(62, 2, "raft proposal dropped"),
    /** Only in actd: etcd members keep serving corrupt data. Clients try another member. */
    STORE_CORRUPT(75, 14, "etcdserver: the data of this member is corrupt"),
    /** Only in actd: the request needs a record that no member has intact. */
    RECORD_LOST(160, 15, "actd: a value is damaged, and no member has an intact copy"),
    /** Only in actd: the member has freed its key index to load another. Clients try another member. */
    INSTALLING_SNAPSHOT(154, 14, "actd: this member is installing a snapshot: use another member"),
    /** Only in actd: the cluster continues without this member. Clients try another member. */
    MEMBER_NO_SPACE(149, 14, "actd: this member is out of space: use another member"),
    /** Only in actd: the other members may have a leader. Clients try another member. */
    MEMBER_CUT_OFF(170, 14, "actd: this member cannot reach a leader: use another member"),
    /** Only in actd: the member does not apply the log in time, and others do. Clients try another member. */
    MEMBER_BEHIND(171, 14, "actd: this member is far behind: use another member"),
    /** Only in actd. */
    NO_REPORT(153, 14, "actd: that member is unreachable, or runs an older release"),
    /** Only in actd, where the request has certainly taken effect. Clients do not retry its code. */
    RESPONSE_DROPPED(90, 8, "etcdserver: the write was applied, but its response could not be sent"),
    DEADLINE_EXCEEDED(63, 4, "context deadline exceeded"),
    CANCELED(64, 1, "etcdserver: request canceled"),

    // puts with a TTL or a sequential key, only in actd
    INVALID_TTL(135, 3, "actd: the TTL must be a positive number of seconds"),
    INVALID_SEQUENTIAL(136, 3, "actd: actd-sequential must be true or false"),
    TTL_WITH_LEASE(137, 3, "actd: a put with a TTL cannot have a lease or ignore_lease"),
    SEQUENTIAL_KEY_EXISTS(138, 9, "actd: the sequential key for the next revision already exists"),

    // request IDs, only in actd
    REQUEST_ID_INVALID(
            120, 3, "actd: request ID must be a UUIDv7, or Unix milliseconds, a hyphen and 1 to 128 ASCII characters"),
    REQUEST_ID_REUSED(121, 3, "actd: request ID was already used for a different request"),
    /** This attempt had no effect, but an earlier one may have been applied. */
    REQUEST_ID_TOO_OLD(122, 9, "actd: request ID is too old to tell whether the request was already applied"),
    REQUEST_ID_IN_FUTURE(123, 9, "actd: request ID has a time in the future"),
    /** An earlier attempt has taken effect. */
    RESULT_UNAVAILABLE(124, 6, "actd: the request was already applied, but its response is unavailable"),

    // downgrade
    DOWNGRADE_FORMAT(71, 3, "etcdserver: wrong downgrade target version format"),
    DOWNGRADE_TARGET(72, 3, "etcdserver: invalid downgrade target version"),
    CLUSTER_VERSION_UNKNOWN(73, 9, "etcdserver: cluster version not found during downgrade"),
    DOWNGRADE_IN_PROGRESS(74, 9, "etcdserver: cluster has a downgrade job in progress"),

    // usage and quotas, only in actd
    QUOTA_EXCEEDED(125, 8, "actd: quota exceeded"),
    INVALID_QUOTA(126, 3, "actd: invalid quota"),
    TOO_MANY_QUOTAS(127, 8, "actd: too many quotas"),
    INVALID_USAGE_REQUEST(128, 3, "actd: invalid usage request"),
    RATE_EXCEEDED(129, 8, "actd: rate limit exceeded"),

    // time travel and undo, only in actd
    TIME_COMPACTED(130, 11, "actd: the history of that time has been compacted"),
    TIME_UNKNOWN(131, 11, "actd: that time is before the cluster began to record times"),
    TIME_INEXACT(200, 9, "actd: the revision at that time is not known exactly"),
    INVALID_REQUEST(132, 3, "actd: invalid request"),
    UNDO_CONFLICT(133, 10, "actd: the range has changed since the preview, so nothing was undone"),
    UNDO_TOO_LARGE(134, 9, "actd: the undo is too large"),

    // managed membership, only in actd
    MEMBERSHIP_NOT_MANAGED(139, 9, "actd: the membership is manual, because the members run without --voters"),
    MEMBERSHIP_MANAGED(
            140, 9, "actd: the membership is managed: just start the new member, or run 'actdctl cluster pause' first"),
    MEMBERSHIP_CHANGED(141, 10, "actd: the membership has changed meanwhile"),
    NO_STANDBY(142, 9, "actd: no replica would be left to take the vote: start another member first"),
    MEMBER_DRAINED(143, 9, "actd: a member of this name was drained"),
    TOO_MANY_MEMBERS(144, 9, "actd: the cluster has the maximum number of members"),

    // required authentication, only in actd
    AUTH_REQUIRED(190, 9, "actd: a member with --root-password-file serves only while authentication is enabled"),

    // Tokens of an outside issuer.
    ISSUER_UNAVAILABLE(220, 14, "actd: this member cannot fetch the keys of the token's issuer"),
    STREAM_TOKEN_EXPIRED(221, 14, "actd: the token of this stream has expired: open it again with a new one"),
    EXTERNAL_USERS_NOT_CAPABLE(222, 9, "actd: tokens of an outside issuer work only once all members are upgraded"),
    EXTERNAL_USER_CONFLICT(223, 9, "actd: a user of the store cannot share its name with one of an outside issuer"),

    // standby clusters, only in actd
    STANDBY_READ_ONLY(180, 9, "actd: this cluster is a standby, and accepts no writes"),
    STANDBY_BEHIND(181, 14, "actd: this standby may lack changes of its source"),
    STANDBY_CHANGED(182, 10, "actd: the state of the standby has changed meanwhile"),
    STANDBY_FAILED(183, 9, "actd: the standby cannot do that"),
    NOT_A_STANDBY(184, 9, "actd: this cluster is not a standby"),
    STANDBY_CANNOT_FORWARD(185, 14, "actd: this standby cannot forward the request to its source"),
    FENCED(186, 14, "actd: a standby has fenced this cluster, and may have newer data"),

    // watch cancel reasons
    WATCH_RANGE_EMPTY(66, 3, "mvcc: watcher range is empty"),
    WATCH_DUPLICATE_ID(67, 3, "mvcc: duplicate watch ID provided on the WatchStream"),

    // watches, only in actd
    TOO_MANY_WATCHES(100, 8, "etcdserver: too many watches: the memory limit for watches is reached"),
    WATCH_RESPONSE_TOO_LARGE(
            101, 8, "etcdserver: the events of one revision exceed 2 GiB: create the watch with the fragment option"),
    /** Clients retry this code, and resume their watches after the last complete revision. */
    WATCH_INTERRUPTED(102, 14, "etcdserver: a compaction or a snapshot interrupted a large watch response");

    private static final Map<Integer, EtcdError> BY_NUMBER =
            Stream.of(values()).collect(Collectors.toUnmodifiableMap(EtcdError::number, error -> error));

    private final int number;
    private final int code;
    private final String text;

    EtcdError(int number, int code, String text) {
        this.number = number;
        this.code = code;
        this.text = text;
    }

    /** Returns the error with this {@link #number()}, or {@link #NOT_CAPABLE} if this version does not know it. */
    public static EtcdError of(int number) {
        return BY_NUMBER.getOrDefault(number, NOT_CAPABLE);
    }

    /** Identifies this error in peer messages: 1 or more, and never reused. The numbers 23, 33 and 65 are retired. */
    public int number() {
        return number;
    }

    /** Returns the gRPC status code, 0 to 16. */
    public int code() {
        return code;
    }

    /** Returns the error message, which clients compare literally. */
    public String text() {
        return text;
    }

    /** Rejects a request with a {@link RequestException} if the condition holds. */
    public void throwIf(boolean condition) {
        throwIf(condition, "");
    }

    /** Like {@link #throwIf(boolean)}, with a detail that follows the text. */
    public void throwIf(boolean condition, String detail) {
        if (condition) throw new RequestException(this, detail);
    }

    /** Returns whether a member has refused a call with this text, so that another one may serve it. */
    public static boolean isRefusal(String text) {
        return Stream.of(MEMBER_CUT_OFF, MEMBER_BEHIND, MEMBER_NO_SPACE, INSTALLING_SNAPSHOT, STORE_CORRUPT)
                .anyMatch(error -> error.text.equals(text));
    }
}
