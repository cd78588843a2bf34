/* POSIX features that wasi-libc lacks. The programs refer to them, but the benchmark jobs need none. */
#pragma once
/* These declare some of the functions, so they must come before the macros. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define system(command) (-1)
#define tmpfile() 0
#define tmpnam(buffer) 0
#define L_tmpnam 20

#define chmod(path, mode) (-1)
#define realpath(path, resolved) 0

#define F_RDLCK 0
#define F_WRLCK 1
#define F_UNLCK 2
#define F_GETLK 5
#define F_SETLK 6
#define F_SETLKW 7

static inline int fchmod(int fd, unsigned mode) { return -1; }
static inline int fchown(int fd, unsigned owner, unsigned group) { return -1; }
static inline unsigned geteuid(void) { return 1; }

/* minimap2 logs its peak memory. */
#define ru_maxrss ru_utime.tv_sec * 0
