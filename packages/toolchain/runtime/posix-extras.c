// Less common functions, with the answers of posix.c. They are an object of their own, so that their names do not reach most programs.
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define WEAK __attribute__((weak))

WEAK int dup3(int fd, int target, int flags) { return fd == target ? (errno = EINVAL, -1) : dup2(fd, target); }
WEAK int syncfs(int fd) { return fsync(fd); }
WEAK int eaccess(const char *path, int mode) { return access(path, mode); }
WEAK int euidaccess(const char *path, int mode) { return access(path, mode); }
WEAK int lchown(const char *path, uid_t user, gid_t group) { return lstat(path, &(struct stat){0}); }
WEAK int lchmod(const char *path, mode_t mode) { return lstat(path, &(struct stat){0}); }
WEAK int fchownat(int fd, const char *path, uid_t user, gid_t group, int flags) { return fstatat(fd, path, &(struct stat){0}, flags); }
WEAK char *get_current_dir_name(void) { return getcwd(NULL, 0); }
WEAK char *secure_getenv(const char *name) { return getenv(name); }
WEAK int issetugid(void) { return 0; }
WEAK int ttyname_r(int fd, char *name, size_t size) { return ENOTTY; }
WEAK int getresuid(uid_t *real, uid_t *effective, uid_t *saved) { return *real = *effective = *saved = getuid(), 0; }
WEAK int getresgid(gid_t *real, gid_t *effective, gid_t *saved) { return *real = *effective = *saved = getgid(), 0; }
WEAK int getgroups(int size, gid_t groups[]) { return 0; }

WEAK int ppoll(struct pollfd *fds, nfds_t count, const struct timespec *timeout, const sigset_t *mask) {
  if (!timeout || timeout->tv_sec >= INT_MAX / 1000) return poll(fds, count, -1);
  return poll(fds, count, timeout->tv_sec * 1000 + (timeout->tv_nsec + 999999) / 1000000);
}

// The databases of users and groups are empty.
WEAK int getpwuid_r(uid_t user, struct passwd *entry, char *buffer, size_t size, struct passwd **found) { return *found = NULL, 0; }
WEAK int getpwnam_r(const char *name, struct passwd *entry, char *buffer, size_t size, struct passwd **found) { return *found = NULL, 0; }
WEAK int getgrgid_r(gid_t group, struct group *entry, char *buffer, size_t size, struct group **found) { return *found = NULL, 0; }
WEAK int getgrnam_r(const char *name, struct group *entry, char *buffer, size_t size, struct group **found) { return *found = NULL, 0; }
WEAK struct group *getgrgid(gid_t group) { return NULL; }
WEAK struct group *getgrnam(const char *name) { return NULL; }

// A task has one CPU.
WEAK int sched_getcpu(void) { return 0; }

WEAK int sched_getaffinity(pid_t process, size_t size, cpu_set_t *set) {
  if (size < sizeof(long)) return errno = EINVAL, -1;
  CPU_ZERO_S(size, set);
  CPU_SET_S(0, size, set);
  return 0;
}

// The functions behind the macros CPU_COUNT, SIGRTMIN, SIGRTMAX and h_errno.
WEAK int __sched_cpucount(size_t size, const cpu_set_t *set) {
  int count = 0;
  for (size_t i = 0; i < size; i++) count += __builtin_popcount(((const unsigned char *)set)[i]);
  return count;
}

WEAK int __libc_current_sigrtmin(void) { return 34; }
WEAK int __libc_current_sigrtmax(void) { return 64; }

WEAK int *__h_errno_location(void) {
  static int error = NO_RECOVERY;
  return &error;
}
