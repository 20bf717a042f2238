/*
 * Preloaded into a member. Reads of one byte fail with EIO while the link $BAD_SECTOR has the target "DEVICE INODE OFFSET".
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A negative start stands for the position of the file. */
static int fails(int fd, off_t start, size_t size) {
    char rule[80] = "";
    const char *link = getenv("BAD_SECTOR");
    unsigned long device, inode;
    long offset;
    struct stat file;
    if (!link || fstat(fd, &file) || !S_ISREG(file.st_mode) || readlink(link, rule, sizeof rule - 1) < 0) return 0;
    if (sscanf(rule, "%lu %lu %ld", &device, &inode, &offset) != 3 || file.st_dev != device || file.st_ino != inode) return 0;
    if (start < 0) start = lseek(fd, 0, SEEK_CUR);
    if (offset < start || offset >= start + (off_t) size) return 0;
    errno = EIO;
    return 1;
}

ssize_t read(int fd, void *to, size_t size) {
    return fails(fd, -1, size) ? -1 : syscall(SYS_read, fd, to, size);
}

ssize_t pread(int fd, void *to, size_t size, off_t start) {
    return fails(fd, start, size) ? -1 : syscall(SYS_pread64, fd, to, size, start);
}

ssize_t pread64(int fd, void *to, size_t size, off64_t start) {
    return pread(fd, to, size, start);
}
