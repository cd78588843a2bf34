// Functions whose results the C standard leaves open. These versions give the results that programs get on Linux.
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WEAK __attribute__((weak))

// The additive feedback generator of random(3): r[i] = r[i - 3] + r[i - 31].
enum { DEGREE = 31, SEPARATION = 3 };
static uint32_t state[DEGREE];
static int position = -1;

static void seed_state(unsigned seed);

static int next_random(void) {
  if (position < 0) seed_state(1);
  uint32_t sum = state[(position + SEPARATION) % DEGREE] += state[position];
  position = (position + 1) % DEGREE;
  return sum >> 1;
}

static void seed_state(unsigned seed) {
  int64_t value = (int32_t)(seed ? seed : 1);
  for (int i = 0; i < DEGREE; i++) {
    state[i] = value;
    value = value * 16807 % INT32_MAX;
    if (value < 0) value += INT32_MAX;
  }
  position = 0;
  for (int i = 0; i < 10 * DEGREE; i++) next_random();
}

WEAK int rand(void) { return next_random(); }
WEAK long random(void) { return next_random(); }
WEAK void srand(unsigned seed) { seed_state(seed); }
WEAK void srandom(unsigned seed) { seed_state(seed); }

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
