// Preloaded into a server. Flushes hang while the file $HANG_FLUSHES exists, and writes while $HANG_WRITES does.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

#define HANGING(flag, type, name, parameters, arguments)                \
    type name parameters                                                \
    {                                                                   \
        while (access(getenv(flag), F_OK) == 0) usleep(10000);          \
        return ((type (*) parameters) dlsym(RTLD_NEXT, #name)) arguments; \
    }

HANGING("HANG_FLUSHES", int, fsync, (int f), (f))
HANGING("HANG_FLUSHES", int, fdatasync, (int f), (f))
HANGING("HANG_WRITES", ssize_t, pwrite64, (int f, const void *b, size_t n, off64_t at), (f, b, n, at))
HANGING("HANG_WRITES", ssize_t, pwritev64, (int f, const struct iovec *v, int n, off64_t at), (f, v, n, at))
