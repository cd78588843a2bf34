// POSIX functions that wasi-libc lacks, for a task that is the only process of its only user.
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <wasi/api.h>

#define WEAK __attribute__((weak))

/** With this lookup flag, the adapter's path_open duplicates its descriptor (packages/wasi/assembly/paths.ts). */
#define DUPLICATE (1 << 30)
#define MAX_DESCRIPTORS 1024
#define USER_ID 1000

static int result_of(int error, int value) {
  if (error) errno = error;
  return error ? -1 : value;
}

static int duplicate(int fd) {
  __wasi_fd_t copy = 0;
  int error = __wasi_path_open(fd, DUPLICATE, "", 0, 0, 0, 0, &copy);
  return result_of(error, copy);
}

/** Duplicates to the lowest free descriptor from `minimum` on. */
static int duplicate_from(int fd, int minimum) {
  int copy = duplicate(fd);
  if (copy < 0 || copy >= minimum) return copy;
  int higher = duplicate_from(fd, minimum);
  close(copy);
  return higher;
}

WEAK int dup(int fd) { return duplicate(fd); }

WEAK int dup2(int fd, int target) {
  if (target < 0 || target >= MAX_DESCRIPTORS || __wasi_fd_sync(fd)) return result_of(EBADF, 0);
  if (fd == target) return target;
  (void)__wasi_fd_close(target);
  return duplicate_from(fd, target);
}

int __real_fcntl(int fd, int command, ...);

/** Adds duplication, and locks that always succeed. */
int __wrap_fcntl(int fd, int command, ...) {
  if (command == F_GETFD || command == F_GETFL) return __real_fcntl(fd, command);
  va_list arguments;
  va_start(arguments, command);
  long argument = va_arg(arguments, long);
  va_end(arguments);
  if (command == F_DUPFD || command == F_DUPFD_CLOEXEC) return duplicate_from(fd, argument);
  if (command == F_GETLK) ((struct flock *)argument)->l_type = F_UNLCK;
  return command == F_GETLK || command == F_SETLK || command == F_SETLKW ? 0 : __real_fcntl(fd, command, argument);
}

WEAK int flock(int fd, int operation) { return 0; }
WEAK int lockf(int fd, int command, off_t length) { return 0; }
WEAK void flockfile(FILE *file) {}
WEAK int ftrylockfile(FILE *file) { return 0; }
WEAK void funlockfile(FILE *file) {}

/** Replaces the XXXXXX before the suffix to give a name that does not exist. */
static int make_unique(char *name, int suffix_length) {
  static unsigned counter;
  int start = (int)strlen(name) - suffix_length - 6;
  if (start < 0 || memcmp(name + start, "XXXXXX", 6)) return result_of(EINVAL, 0);
  int saved = errno;
  do {
    for (unsigned i = 0, rest = counter++; i < 6; i++, rest /= 26) name[start + i] = 'a' + rest % 26;
  } while (access(name, F_OK) == 0);
  errno = saved;
  return 0;
}

static int create_unique(char *name, int suffix_length, int flags) {
  return make_unique(name, suffix_length) ? -1 : open(name, flags | O_RDWR | O_CREAT | O_EXCL, 0600);
}

WEAK int mkstemp(char *name) { return create_unique(name, 0, 0); }
WEAK int mkstemps(char *name, int suffix_length) { return create_unique(name, suffix_length, 0); }
WEAK int mkostemp(char *name, int flags) { return create_unique(name, 0, flags); }
WEAK int mkostemps(char *name, int suffix_length, int flags) { return create_unique(name, suffix_length, flags); }
WEAK char *mkdtemp(char *name) { return make_unique(name, 0) || mkdir(name, 0700) ? NULL : name; }

WEAK char *mktemp(char *name) {
  if (make_unique(name, 0)) name[0] = 0;
  return name;
}

WEAK char *tmpnam(char *name) {
  static char own[L_tmpnam];
  name = strcpy(name ? name : own, "/tmp/fileXXXXXX");
  return make_unique(name, 0) ? NULL : name;
}

WEAK char *tempnam(const char *folder, const char *prefix) {
  char *name;
  if (asprintf(&name, "%s/%.5sXXXXXX", folder ? folder : "/tmp", prefix ? prefix : "file") < 0) return NULL;
  make_unique(name, 0);
  return name;
}

WEAK FILE *tmpfile(void) {
  char name[] = "/tmp/fileXXXXXX";
  int fd = create_unique(name, 0, 0);
  if (fd < 0) return NULL;
  unlink(name);
  return fdopen(fd, "w+");
}

// Files have no owners or permissions.
WEAK uid_t getuid(void) { return USER_ID; }
WEAK uid_t geteuid(void) { return USER_ID; }
WEAK gid_t getgid(void) { return USER_ID; }
WEAK gid_t getegid(void) { return USER_ID; }
/** Programs take it as a seed, so it differs between tasks, as the start of the monotonic clock does. */
WEAK pid_t getpid(void) {
  static __wasi_timestamp_t start;
  if (!start) (void)__wasi_clock_time_get(__WASI_CLOCKID_MONOTONIC, 1, &start);
  return 1000 + start % 4000000;
}

WEAK pid_t getppid(void) { return 1; }
WEAK char *getlogin(void) { return NULL; }
WEAK struct passwd *getpwuid(uid_t user) { return NULL; }
WEAK struct passwd *getpwnam(const char *name) { return NULL; }
WEAK mode_t umask(mode_t mask) { return 022; }
WEAK int chown(const char *path, uid_t user, gid_t group) { return access(path, F_OK); }
WEAK int fchown(int fd, uid_t user, gid_t group) { return 0; }
int __wrap_chmod(const char *path, mode_t mode) { return access(path, F_OK); }
int __wrap_fchmod(int fd, mode_t mode) { return 0; }

/** Every volunteer must give the same answer, and its real name is private. */
WEAK int gethostname(char *name, size_t size) {
  strncpy(name, "localhost", size);
  return result_of(size < sizeof "localhost" ? ENAMETOOLONG : 0, 0);
}

WEAK int getrlimit(int resource, struct rlimit *limit) {
  limit->rlim_cur = limit->rlim_max = resource == RLIMIT_NOFILE ? MAX_DESCRIPTORS : RLIM_INFINITY;
  return 0;
}

WEAK int setrlimit(int resource, const struct rlimit *limit) { return 0; }
WEAK int setpriority(int which, id_t who, int priority) { return 0; }
WEAK int nice(int increment) { return 0; }
WEAK int madvise(void *address, size_t length, int advice) { return 0; }
WEAK int posix_madvise(void *address, size_t length, int advice) { return 0; }
WEAK int get_nprocs(void) { return 1; }
WEAK int get_nprocs_conf(void) { return 1; }
WEAK int getpriority(int which, id_t who) { return 0; }
WEAK int getdtablesize(void) { return MAX_DESCRIPTORS; }
WEAK char *ttyname(int fd) { return errno = ENOTTY, NULL; }
WEAK void sync(void) {}
WEAK void openlog(const char *name, int options, int facility) {}
WEAK void syslog(int priority, const char *format, ...) {}
WEAK void vsyslog(int priority, const char *format, va_list arguments) {}
WEAK int setlogmask(int mask) { return 0xff; }
WEAK void closelog(void) {}

// Only raise() delivers signals, so masks have no effect.
WEAK int sigemptyset(sigset_t *set) { return 0; }
WEAK int sigfillset(sigset_t *set) { return 0; }
WEAK int sigaddset(sigset_t *set, int number) { return 0; }
WEAK int sigdelset(sigset_t *set, int number) { return 0; }
WEAK int sigprocmask(int how, const sigset_t *set, sigset_t *old) { return 0; }
WEAK int pthread_sigmask(int how, const sigset_t *set, sigset_t *old) { return 0; }

WEAK int sigaction(int number, const struct sigaction *action, struct sigaction *old) {
  void (*previous)(int) = signal(number, action && !(action->sa_flags & SA_SIGINFO) ? action->sa_handler : SIG_DFL);
  if (previous == SIG_ERR) return -1;
  if (!action) signal(number, previous);
  if (old) *old = (struct sigaction){.sa_handler = previous};
  return 0;
}
