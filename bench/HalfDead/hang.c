// Preloaded into a server. Flushes hang while the file $HANG_FLUSHES exists, and writes while $HANG_WRITES does.
// If $HANG_FOLDER is set, only the files in that folder hang.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

static int is_sick(int f)
{
    const char *folder = getenv("HANG_FOLDER");
    char link[32], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", f);
    return !folder || (readlink(link, path, sizeof path - 1) > 0 && strstr(path, folder));
}

#define HANGING(flag, type, name, parameters, arguments)                \
    type name parameters                                                \
    {                                                                   \
        while (access(getenv(flag), F_OK) == 0 && is_sick(f))             \
            usleep(10000);                                              \
        return ((type (*) parameters) dlsym(RTLD_NEXT, #name)) arguments; \
    }

HANGING("HANG_FLUSHES", int, fsync, (int f), (f))
HANGING("HANG_FLUSHES", int, fdatasync, (int f), (f))
HANGING("HANG_WRITES", ssize_t, pwrite64, (int f, const void *b, size_t n, off64_t at), (f, b, n, at))
HANGING("HANG_WRITES", ssize_t, pwritev64, (int f, const struct iovec *v, int n, off64_t at), (f, v, n, at))
