/* Preloaded into a server, this refuses the optional system calls with the error number REFUSAL. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int refuse(int error) { errno = error; return -1; }

int fallocate(int file, int mode, off_t offset, off_t length) { return refuse(REFUSAL); }
int fdatasync(int file) { return refuse(REFUSAL); }
int getentropy(void *bytes, size_t count) { return refuse(REFUSAL); }
int execv(const char *program, char *const arguments[]) { return refuse(REFUSAL); }

/* The first call sends a little, so that the copy must go on in the middle of a batch. */
ssize_t sendfile(int to, int file, off_t *offset, size_t length) {
    static int calls;
    return calls++ ? refuse(REFUSAL) : syscall(SYS_sendfile, to, file, offset, 1000);
}

int fsync(int file) {
    struct stat status;
    return !fstat(file, &status) && S_ISDIR(status.st_mode) ? refuse(EINVAL) : syscall(SYS_fsync, file);
}

int setsockopt(int socket, int level, int name, const void *value, socklen_t length) {
    return level == IPPROTO_TCP ? refuse(REFUSAL) : syscall(SYS_setsockopt, socket, level, name, value, length);
}

/* .NET looks up our imports in libc itself, and would pass by the functions above. */
void *dlsym(void *library, const char *name) {
#define OURS(function) if (!strcmp(name, #function)) return function;
    OURS(fallocate) OURS(fdatasync) OURS(getentropy) OURS(execv) OURS(sendfile) OURS(fsync)
    void *(*next)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
    return next(library, name);
}
