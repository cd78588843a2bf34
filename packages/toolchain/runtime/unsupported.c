// Functions that cannot work in a task. They link and fail, since most programs refer to some that they rarely call.
// `askee cc` warns about each one that a program contains.
#include <errno.h>
#include <stddef.h>

#define FAILS(name, value, parameters) \
  __attribute__((weak)) long name parameters { \
    errno = ENOSYS; \
    return value; \
  }

// In WebAssembly, int, long and pointers are all the same type.
FAILS(fork, -1, (void))
FAILS(vfork, -1, (void))
FAILS(execl, -1, (long, long, ...))
FAILS(execlp, -1, (long, long, ...))
FAILS(execv, -1, (long, long))
FAILS(execvp, -1, (long, long))
FAILS(execve, -1, (long, long, long))
FAILS(posix_spawn, ENOSYS, (long, long, long, long, long, long))
FAILS(posix_spawnp, ENOSYS, (long, long, long, long, long, long))
// system(NULL) asks whether there is a shell.
FAILS(system, command ? -1 : 0, (long command))
FAILS(popen, 0, (long, long))
FAILS(pclose, -1, (long))
FAILS(pipe, -1, (long))
FAILS(mkfifo, -1, (long, long))
FAILS(shm_open, -1, (long, long, long))
FAILS(shm_unlink, -1, (long))
FAILS(wait, -1, (long))
FAILS(waitpid, -1, (long, long, long))
FAILS(kill, -1, (long, long))

FAILS(alarm, 0, (long))
FAILS(setitimer, -1, (long, long, long))

FAILS(socket, -1, (long, long, long))
FAILS(bind, -1, (long, long, long))
FAILS(listen, -1, (long, long))
FAILS(connect, -1, (long, long, long))
FAILS(setsockopt, -1, (long, long, long, long, long))
FAILS(gethostbyname, 0, (long))
FAILS(getaddrinfo, /* EAI_FAIL */ -4, (long, long, long, long))
__attribute__((weak)) void freeaddrinfo(long) {}
FAILS(gai_strerror, (long)"a task has no network", (long))

FAILS(dlopen, 0, (long, long))
FAILS(dlsym, 0, (long, long))
FAILS(dlclose, -1, (long))
FAILS(dlerror, (long)"a task cannot load libraries", (void))
