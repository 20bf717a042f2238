/**
 * An auction service on Pekko Cluster, with actd as its only infrastructure. The script {@code run-auctions} starts it,
 * and {@code docs/tutorials/pekko.md} explains it. Start reading at {@link io.actd.examples.auctions.AuctionService}.
 */
@NullMarked
package io.actd.examples.auctions;

import org.jspecify.annotations.NullMarked;
