// Memory maps, as copies on the heap. Unlike those of wasi-libc, they are whole pages, and can be unmapped in parts.
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define WEAK __attribute__((weak))
#define MAX_PAGES (UINTPTR_MAX / PAGESIZE + 1)
#define UNSUPPORTED_FLAGS (MAP_FIXED | MAP_FIXED_NOREPLACE | MAP_GROWSDOWN | MAP_HUGETLB)
#define CANNOT_WRITE "askee: a task cannot write to a file through a memory map. Use MAP_PRIVATE or write()\n"

struct mapping {
  char *start;
  size_t length;
  /** The number of pages that are still mapped. The memory is freed with the last one. */
  size_t pages;
};

static struct mapping *mapping_of_page[MAX_PAGES];

static size_t count_pages(size_t length) { return length / PAGESIZE + (length % PAGESIZE != 0); }

static bool is_page_range(const void *address, size_t length) {
  return (uintptr_t)address % PAGESIZE == 0 && count_pages(length) <= MAX_PAGES - (uintptr_t)address / PAGESIZE;
}

/** Reads until the end of the range or the file. Returns the number of bytes, or SIZE_MAX. */
static size_t read_range(int fd, char *to, size_t length, off_t offset) {
  size_t done = 0;
  while (done < length) {
    ssize_t count = pread(fd, to + done, length - done < SSIZE_MAX ? length - done : SSIZE_MAX, offset + done);
    if (count < 0) return SIZE_MAX;
    if (count == 0) break;
    done += count;
  }
  return done;
}

WEAK void *mmap(void *hint, size_t length, int protection, int flags, int fd, off_t offset) {
  int type = flags & MAP_TYPE;
  bool is_supported = (type == MAP_PRIVATE || type == MAP_SHARED) && !(flags & UNSUPPORTED_FLAGS);
  if (!is_supported || length == 0 || protection == PROT_NONE || protection & PROT_EXEC) return errno = EINVAL, MAP_FAILED;
  bool is_file = !(flags & MAP_ANONYMOUS);
  if (is_file && type == MAP_SHARED && protection & PROT_WRITE) {
    write(STDERR_FILENO, CANNOT_WRITE, sizeof CANNOT_WRITE - 1);
    return errno = ENOTSUP, MAP_FAILED;
  }
  size_t pages = count_pages(length);
  struct mapping *mapping = malloc(sizeof *mapping);
  char *start = mapping && pages < MAX_PAGES ? aligned_alloc(PAGESIZE, pages * PAGESIZE) : NULL;
  size_t filled = start && is_file ? read_range(fd, start, length, offset) : 0;
  if (!start || filled == SIZE_MAX) {
    int error = start ? errno : ENOMEM;
    free(start);
    free(mapping);
    return errno = error, MAP_FAILED;
  }
  memset(start + filled, 0, pages * PAGESIZE - filled);
  *mapping = (struct mapping){start, length, pages};
  for (size_t i = 0; i < pages; i++) mapping_of_page[(uintptr_t)start / PAGESIZE + i] = mapping;
  return start;
}

WEAK int munmap(void *address, size_t length) {
  if (length == 0 || !is_page_range(address, length)) return errno = EINVAL, -1;
  struct mapping **page = mapping_of_page + (uintptr_t)address / PAGESIZE;
  for (size_t left = count_pages(length); left > 0; left--, page++) {
    // A program that assumes smaller pages may still use the rest of the last one.
    bool is_partial = left == 1 && length % PAGESIZE != 0;
    if (is_partial && *page && (char *)address + length < (*page)->start + (*page)->length) break;
    if (*page && --(*page)->pages == 0) {
      free((*page)->start);
      free(*page);
    }
    *page = NULL;
  }
  return 0;
}

/** No map has changes for its file, so this only checks the range. */
WEAK int msync(void *address, size_t length, int flags) {
  if (!is_page_range(address, length)) return errno = EINVAL, -1;
  struct mapping **page = mapping_of_page + (uintptr_t)address / PAGESIZE;
  for (size_t left = count_pages(length); left > 0; left--, page++)
    if (!*page) return errno = ENOMEM, -1;
  return 0;
}

// A task cannot observe paging, so all of its memory counts as locked.
WEAK int mlock(const void *address, size_t length) { return 0; }
WEAK int mlock2(const void *address, size_t length, unsigned flags) { return 0; }
WEAK int munlock(const void *address, size_t length) { return 0; }
WEAK int mlockall(int flags) { return 0; }
WEAK int munlockall(void) { return 0; }
