// Checks what a task offers beyond files: the first argument names the check. A failed assertion traps.
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <wasi/api.h>

static char block[1 << 16];

static void put(const char *path, const char *text) {
  FILE *file = fopen(path, "w");
  assert(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

static void cat(const char *path) {
  FILE *file = fopen(path, "r");
  if (!file) return (void)printf("%s: %s\n", path, strerror(errno));
  printf("%s=%.*s\n", path, (int)fread(block, 1, 16, file), block);
  fclose(file);
}

static int list(const char *path, int print) {
  int count = 0;
  DIR *folder = opendir(path);
  for (struct dirent *entry; (entry = readdir(folder));) {
    if (entry->d_name[0] == '.') continue;
    count++;
    if (print) printf("%s\n", entry->d_name);
  }
  closedir(folder);
  return count;
}

static void devices(void) {
  put("/dev/null", "lost");
  put("/dev/stderr", "error");
  put("/dev/stdout", "output\n");
  put("/tmp/scratch", "temporary");
  cat("/dev/null");
  cat("/dev/stdin");
  cat("/tmp/scratch");
  unsigned long long number;
  assert(read(open("/dev/urandom", O_RDONLY), &number, 8) == 8);
  assert(list(".", 0) == 0);
  printf("%llx\n", number);
}

static void rights(void) {
  __wasi_fdstat_t stat;
  __wasi_fd_t copy;
  __wasi_filesize_t position;
  assert(__wasi_fd_fdstat_get(3, &stat) == 0);
  assert(__wasi_path_open(3, 0, ".", __WASI_OFLAGS_DIRECTORY, stat.fs_rights_base, stat.fs_rights_inheriting, 0, &copy) == 0);
  assert(__wasi_fd_seek(copy, 0, __WASI_WHENCE_CUR, &position) == EISDIR);
  assert(__wasi_fd_renumber(copy, 99) == EBADF);
  int file = open("file", O_RDWR | O_CREAT);
  assert(__wasi_fd_fdstat_set_rights(file, __WASI_RIGHTS_FD_READ, 0) == 0);
  assert(write(file, "x", 1) < 0);
  assert(__wasi_fd_fdstat_set_rights(file, __WASI_RIGHTS_FD_WRITE, 0) == ENOTCAPABLE);
  mkdir("inner", 0755);
  assert(openat(open("inner", O_RDONLY), "../file", O_RDONLY) < 0 && errno == ENOTCAPABLE);
}

/** Writes `megabytes` to a file while the heap grows a page at a time, twice. Keeps the first three blocks. */
static void large(int megabytes) {
  for (int round = 0; round < 2; round++) {
    unlink("large");
    int file = open("large", O_WRONLY | O_CREAT);
    for (int i = 0; i < megabytes * 16; i++) {
      memset(block, i, sizeof block);
      assert(write(file, block, 1000) == 1000 && write(file, block, sizeof block - 1000) == sizeof block - 1000);
      if (i % 16 == 0) {
        char *page = sbrk(sizeof block);
        assert(page != (char *)-1 && page[0] == 0 && page[sizeof block - 1] == 0);
        memset(page, 1, sizeof block);
      }
    }
    close(file);
  }
  int file = open("large", O_RDWR);
  for (int i = 0; i < megabytes * 16; i++)
    assert(read(file, block, sizeof block) == sizeof block && block[0] == (char)i && block[sizeof block - 1] == (char)i);
  assert(ftruncate(file, 3 * sizeof block) == 0);
}

int main(int argc, char **argv) {
  for (char **word = argv + 1; *word; word++) {
    if (!strcmp(*word, "devices")) devices();
    else if (!strcmp(*word, "rights")) rights();
    else if (!strcmp(*word, "large")) large(atoi(*++word));
    else if (!strcmp(*word, "cat")) cat(*++word);
    else if (!strcmp(*word, "ls")) list(*++word, 1);
    else if (!strcmp(*word, "count")) printf("%d\n", list(*++word, 0));
    else if (!strcmp(*word, "exists")) printf("%d\n", access(*++word, F_OK) == 0);
    else if (!strcmp(*word, "lstat")) lstat(*++word, &(struct stat){0});
    else if (!strcmp(*word, "date")) printf("%lld\n", (long long)time(NULL));
    else if (!strcmp(*word, "modified")) {
      struct stat about;
      assert(stat(*++word, &about) == 0);
      printf("%lld\n", (long long)about.st_mtime);
    } else if (!strcmp(*word, "sleep-until"))
      assert(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &(struct timespec){atoll(*++word)}, NULL) == 0);
    else if (!strcmp(*word, "fractions")) {
      struct timespec date, timer;
      clock_gettime(CLOCK_REALTIME, &date), clock_gettime(CLOCK_MONOTONIC, &timer);
      printf("%ld\n%ld\n", date.tv_nsec / 1000, timer.tv_nsec / 1000);
    }
    else if (!strcmp(*word, "timer")) assert(clock_gettime(CLOCK_MONOTONIC, &(struct timespec){0}) == 0);
    else if (!strcmp(*word, "put")) put(*++word, "new");
    else if (!strcmp(*word, "rename")) assert(rename(word[1], word[2]) == 0), word += 2;
    else if (!strcmp(*word, "mkdir")) assert(mkdir(*++word, 0755) == 0);
    else if (!strcmp(*word, "remove")) printf("%s\n", remove(*++word) == 0 ? "removed" : strerror(errno));
    else if (!strcmp(*word, "truncate")) assert(truncate(*++word, 2) == 0);
    else if (!strcmp(*word, "open")) assert(open(*++word, O_RDWR) >= 0);
    else if (!strcmp(*word, "update")) assert(pwrite(open(*++word, O_RDWR), "X", 1, 1) == 1);
    else if (!strcmp(*word, "size")) {
      struct stat about;
      assert(stat(*++word, &about) == 0);
      printf("%lld\n", (long long)about.st_size);
    } else abort();
  }
}
