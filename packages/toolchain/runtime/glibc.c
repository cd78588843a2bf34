// Functions whose results the C standard leaves open. These versions give the results that programs get on Linux.
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WEAK __attribute__((weak))

/** Returns strerror's text on Linux where wasi-libc has another one, and NULL otherwise. */
const char *__askee_error_text(int number) {
  switch (number) {
    case EIO: return "Input/output error";
    case ECHILD: return "No child processes";
    case ENOMEM: return "Cannot allocate memory";
    case EBUSY: return "Device or resource busy";
    case EXDEV: return "Invalid cross-device link";
    case EMFILE: return "Too many open files";
    case ENOTTY: return "Inappropriate ioctl for device";
    case ESPIPE: return "Illegal seek";
    case EDOM: return "Numerical argument out of domain";
    case ERANGE: return "Numerical result out of range";
    case EDEADLK: return "Resource deadlock avoided";
    case ENAMETOOLONG: return "File name too long";
    case ELOOP: return "Too many levels of symbolic links";
    case EOVERFLOW: return "Value too large for defined data type";
    case EILSEQ: return "Invalid or incomplete multibyte or wide character";
    case ENOTSUP: return "Operation not supported";
    case ETIMEDOUT: return "Connection timed out";
  }
  if (number >= 0 && number <= ENOTCAPABLE) return NULL;
  static char unknown[32];
  snprintf(unknown, sizeof unknown, "Unknown error %d", number);
  return unknown;
}

// Programs take a result of 0 from these two for a failure.
WEAK int fputs(const char *text, FILE *file) {
  size_t length = strlen(text);
  return fwrite(text, 1, length, file) == length ? 1 : EOF;
}

WEAK int puts(const char *text) { return fputs(text, stdout) < 0 || putchar('\n') < 0 ? EOF : strlen(text) + 1; }

// A configure script that cannot run its test of malloc(0) renames these two, and expects replacements that few programs have.
WEAK void *rpl_malloc(size_t bytes) { return malloc(bytes); }
WEAK void *rpl_realloc(void *memory, size_t bytes) { return realloc(memory, bytes); }

struct sort {
  size_t size;
  int (*compare)(const void *, const void *);
  int (*compare_with_context)(const void *, const void *, void *);
  void *context;
  char *scratch;
};

static inline void copy_item(char *to, const char *from, size_t size) {
  if (size == 4) memcpy(to, from, 4);
  else if (size == 8) memcpy(to, from, 8);
  else memcpy(to, from, size);
}

static void merge_sort(const struct sort *sort, char *items, size_t count) {
  if (count < 2) return;
  size_t size = sort->size;
  char *middle = items + count / 2 * size, *end = items + count * size;
  merge_sort(sort, items, count / 2);
  merge_sort(sort, middle, count - count / 2);
  char *left = items, *right = middle, *merged = sort->scratch;
  for (; left < middle && right < end; merged += size) {
    int order = sort->compare ? sort->compare(left, right) : sort->compare_with_context(left, right, sort->context);
    char **smaller = order <= 0 ? &left : &right;
    copy_item(merged, *smaller, size);
    *smaller += size;
  }
  memcpy(merged, left, middle - left);
  memcpy(items, sort->scratch, right - items);
}

/** wasi-libc's sort, which is unstable but needs no memory. */
void __qsort_r(void *, size_t, size_t, int (*)(const void *, const void *, void *), void *);

static int compare_without_context(const void *a, const void *b, void *sort) {
  return ((struct sort *)sort)->compare(a, b);
}

/** Equal items keep their order. */
static void stable_sort(struct sort sort, void *items, size_t count) {
  char small[1024];
  size_t bytes = count * sort.size;
  sort.scratch = bytes <= sizeof small ? small : malloc(bytes);
  if (sort.scratch) merge_sort(&sort, items, count);
  else if (sort.compare) __qsort_r(items, count, sort.size, compare_without_context, &sort);
  else __qsort_r(items, count, sort.size, sort.compare_with_context, sort.context);
  if (sort.scratch != small) free(sort.scratch);
}

WEAK void qsort(void *items, size_t count, size_t size, int (*compare)(const void *, const void *)) {
  stable_sort((struct sort){.size = size, .compare = compare}, items, count);
}

WEAK void qsort_r(void *items, size_t count, size_t size, int (*compare)(const void *, const void *, void *), void *context) {
  stable_sort((struct sort){.size = size, .compare_with_context = compare, .context = context}, items, count);
}

/** Formats into a copy, because programs append with sprintf(text, "%s...", text). */
WEAK int sprintf(char *text, const char *format, ...) {
  char small[512];
  va_list arguments;
  va_start(arguments, format);
  int length = vsnprintf(small, sizeof small, format, arguments);
  va_end(arguments);
  if (length < 0) return length;
  char *copy = length < sizeof small ? small : malloc(length + 1);
  if (copy != small) {
    va_start(arguments, format);
    vsnprintf(copy ? copy : text, length + 1, format, arguments);
    va_end(arguments);
  }
  if (copy) memcpy(text, copy, length + 1);
  if (copy != small) free(copy);
  return length;
}
