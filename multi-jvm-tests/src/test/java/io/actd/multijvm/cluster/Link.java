package io.actd.multijvm.cluster;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One direction between two members, which is open or blocked.
 *
 * <p>A blocked link holds data back, as when a network drops every packet and TCP retransmits. The data arrives once
 * the link is healed. A sender that keeps sending blocks when its buffers are full.
 */
final class Link {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition opened = lock.newCondition();
    private boolean blocked; // guarded by lock
    private boolean heldBack; // guarded by lock; since the link was blocked

    void block() {
        lock.lock();
        try {
            if (!blocked) {
                blocked = true;
                heldBack = false;
            }
        } finally {
            lock.unlock();
        }
    }

    void heal() {
        lock.lock();
        try {
            blocked = false;
            opened.signalAll();
        } finally {
            lock.unlock();
        }
    }

    boolean isBlocked() {
        lock.lock();
        try {
            return blocked;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the link has held back data since it was blocked. */
    boolean hasHeldBack() {
        lock.lock();
        try {
            return heldBack;
        } finally {
            lock.unlock();
        }
    }

    /** Returns once bytes may pass. */
    void awaitOpen() throws InterruptedException {
        lock.lock();
        try {
            while (blocked) {
                heldBack = true;
                opened.await();
            }
        } finally {
            lock.unlock();
        }
    }
}
