# try_lock FILE: takes an exclusive lock on FILE, or fails if another process has it. Descriptor 9 then holds the lock, so the kernel
# releases it when this shell and its children have exited or were killed.
try_lock() {
    exec 9>"$1"
    if command -v flock >/dev/null; then
        flock -n 9
    else # macOS has the system call, and Perl, but not the program
        perl -MFcntl=:flock -e 'flock STDIN, LOCK_EX | LOCK_NB or exit 1' <&9
    fi
}

# lock FILE MESSAGE: like try_lock, but prints MESSAGE and waits if another process has the lock.
lock() {
    try_lock "$1" && return
    echo "$2" >&2
    if command -v flock >/dev/null; then flock 9; else perl -MFcntl=:flock -e 'flock STDIN, LOCK_EX or die "flock: $!\n"' <&9; fi
}
