// Checks functions that Askee adds to wasi-libc. It needs a file `data` of 70,000 bytes `x`.
#include <assert.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <libintl.h>
#include <pthread.h>
#include <sched.h>
#include <spawn.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <threads.h>
#include <unistd.h>

// A name from a header that this file does not include.
int reboot = 1;

static void check_maps(void) {
  size_t page = sysconf(_SC_PAGESIZE);
  char *file = mmap(NULL, 70000, PROT_READ, MAP_SHARED, open("data", O_RDONLY), 0);
  assert(file != MAP_FAILED && (uintptr_t)file % page == 0);
  assert(file[69999] == 'x' && file[70000] == 0 && file[2 * page - 1] == 0);
  assert(mlock(file, 70000) == 0 && msync(file, 70000, MS_SYNC) == 0);
  assert(munmap(file + 1, 1) == -1 && errno == EINVAL);
  assert(munmap(file, page) == 0 && file[page] == 'x' && munmap(file + page, 70000 - page) == 0);
  assert(mmap(NULL, 1, PROT_READ, MAP_PRIVATE, 99, 0) == MAP_FAILED && errno == EBADF);
  assert(mmap(NULL, SIZE_MAX, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == MAP_FAILED && errno == ENOMEM);

  char *written = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, open("new", O_RDWR | O_CREAT, 0666), 0);
  assert(written == MAP_FAILED && errno == ENOTSUP);

  // A program that assumes pages of 4 KiB still has the rest of its map.
  char *small = mmap(NULL, 8192, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  small[4096] = 'y';
  assert(munmap(small, 4096) == 0);
  assert(mmap(NULL, 8192, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != small && small[4096] == 'y');

  // Unmapped memory is used again, and is zero again.
  size_t before = __builtin_wasm_memory_size(0);
  for (int i = 0; i < 100; i++) {
    char *memory = mmap(NULL, 3 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert((uintptr_t)memory % page == 0 && memory[page]++ == 0);
    assert(munmap(memory + page, 2 * page) == 0 && munmap(memory, page) == 0);
  }
  assert(__builtin_wasm_memory_size(0) < before + 20);
}

static mtx_t mutex;
static cnd_t changed;
static int count;

static int add(void *amount) {
  mtx_lock(&mutex);
  count += *(int *)amount;
  cnd_signal(&changed);
  mtx_unlock(&mutex);
  return 7;
}

static void check_threads(void) {
  thrd_t thread;
  int result;
  assert(mtx_init(&mutex, mtx_plain) == thrd_success && cnd_init(&changed) == thrd_success);
  mtx_lock(&mutex);
  assert(thrd_create(&thread, add, &(int){5}) == thrd_success && mtx_trylock(&mutex) == thrd_busy);
  while (count == 0) cnd_wait(&changed, &mutex);
  assert(thrd_join(thread, &result) == thrd_success && result == 7 && count == 5);

  pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
  struct timespec past = {0};
  assert(pthread_rwlock_timedrdlock(&lock, &past) == 0 && pthread_rwlock_timedwrlock(&lock, &past) == ETIMEDOUT);
  cpu_set_t cpus;
  assert(sched_getaffinity(0, sizeof cpus, &cpus) == 0 && CPU_COUNT(&cpus) == 1);
}

int main(void) {
  check_maps();
  check_threads();
  assert(strcmp(ngettext("file", "files", 2), "files") == 0);
  char *folder = get_current_dir_name(), *temporary = tempnam(NULL, "ab");
  assert(folder && access(folder, F_OK) == 0 && strncmp(temporary, "/tmp/ab", 7) == 0);

  assert(pipe2((int[2]){0}, 0) == -1 && errno == ENOSYS);
  assert(getpass("") == NULL && posix_spawnattr_init(&(posix_spawnattr_t){0}) == ENOSYS);
  errx(0, "checked %d", reboot);
}
