/**
 * Plug-ins for Pekko Persistence. Journal and durable state check the stored number with each write, so if two actors
 * have the same id, one of them fails. The keys of one id:
 *
 * <pre>
 * PREFIX state/ID                the state; its version in the store is Pekko's revision
 * PREFIX state-tag/TAG␀ID        written with each state of that tag
 * PREFIX journal/ID␀highest      highest sequence number ever written; stays when events are deleted
 * PREFIX journal/ID␀deleted      events up to this one are deleted
 * PREFIX journal/ID␀event/N      one atomic write, named by its last sequence number
 * PREFIX journal/ID␀tags/N       the tags of one transaction, named by its last sequence number
 * PREFIX journal-tag/TAG␀ID␀N    the sequence numbers in that transaction that have the tag,
 *                                and the position of the first
 * PREFIX journal-id/ID           written with the first event
 * PREFIX journal-id-complete     exists once a query has found no entity that journal-id/ lacks
 * PREFIX snapshot/ID␀N           one snapshot, or the reference to its chunks
 * PREFIX snapshot-chunk/ID␀N/U/B the part of a large snapshot that begins at byte B; U is random for each save
 * </pre>
 *
 * <p>{@link io.actd.pekko.persistence.ActdProjection} has these keys:
 *
 * <pre>
 * PREFIX projection/NAME/KEY         the offset of a worker; for a query by slices, KEY is like slices-0000-0511
 * PREFIX projection-status/NAME/KEY  its state and its lag in seconds, and an error on a second line;
 *                                    attached to a lease
 * PREFIX projection-paused/NAME      exists while the projection is paused
 * </pre>
 */
@NullMarked
package io.actd.pekko.persistence;

import org.jspecify.annotations.NullMarked;
