# lock FILE MESSAGE: waits for an exclusive lock on FILE, and prints MESSAGE if another process has it. Descriptor 9 then holds the lock,
# so the kernel releases it when this shell and its children have exited or were killed.
lock() {
    exec 9>"$1"
    if command -v flock >/dev/null; then
        flock -n 9 || { echo "$2" >&2 && flock 9; }
    else # macOS has the system call, and Perl, but not the program
        perl -MFcntl=:flock -e 'flock STDIN, LOCK_EX | LOCK_NB or warn "@ARGV\n" and flock STDIN, LOCK_EX or die "flock: $!\n"' "$2" <&9
    fi
}
