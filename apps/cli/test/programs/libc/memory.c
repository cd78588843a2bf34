#include "show.h"
#include <stdint.h>

/** Allocates, resizes and frees at random. Returns the number of overwritten bytes and misaligned blocks. */
static int count_corruptions(void) {
  static unsigned char *volatile blocks[256];
  static size_t sizes[256];
  int errors = 0;
  srand(1);
  for (int round = 0; round < 100000; round++) {
    int slot = rand() % 256, action = rand() % 4;
    size_t size = 1 + rand() % (round % 100 ? 1100 : round + 1), defined = 0;
    unsigned char *block = blocks[slot];
    for (size_t at = 0; at < sizes[slot]; at++) errors += block[at] != slot;
    if (action != 0) free(block);
    if (action == 0) block = realloc(block, size), defined = size < sizes[slot] ? size : sizes[slot];
    else if (action == 1) block = calloc(size, 1), defined = size;
    else block = action == 2 ? malloc(size) : aligned_alloc(64, size);
    blocks[slot] = block, sizes[slot] = size;
    errors += !blocks[slot] || (uintptr_t)blocks[slot] % (action == 3 ? 64 : 16) != 0;
    for (size_t at = 0; at < defined; at++) errors += blocks[slot][at] != (action == 0 ? slot : 0);
    memset(block, slot, size);
  }
  return errors;
}

/** Allocates and frees 1 MB in blocks of each of 60 sizes. Returns the range of their addresses. */
static uintptr_t heap_span(void) {
  static void *blocks[1 << 16];
  uintptr_t low = UINTPTR_MAX, high = 0;
  for (int size = 32; size < 992; size += 16) {
    for (int at = 0; at < 1000000 / size; at++) {
      uintptr_t address = (uintptr_t)(blocks[at] = malloc(size));
      if (address < low) low = address;
      if (address > high) high = address;
    }
    for (int at = 0; at < 1000000 / size; at++) free(blocks[at]);
  }
  return high - low;
}

int main(void) {
  INT(heap_span() < 8000000);
  INT(count_corruptions());
  // Through a pointer, because clang assumes that calloc leaves errno alone.
  void *(*volatile allocate)(size_t, size_t) = calloc;
  INT(allocate(SIZE_MAX / 8 + 2, 8) == NULL);
}
