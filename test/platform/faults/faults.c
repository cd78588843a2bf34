/* Reads "SEED SIZE" and prints a checksum. The time that it takes is proportional to SIZE. */
#include <stdint.h>
#include <stdio.h>

#define CELLS 65536
#define STEPS_PER_UNIT 8000000

/* The result depends on all of this memory, so a checkpoint that loses any of it shows. */
static uint32_t cells[CELLS];

int main(void) {
  unsigned seed, size;
  if (scanf("%u %u", &seed, &size) != 2) return 2;
  uint64_t state = seed;
  for (unsigned unit = 0; unit < size; unit++) {
    for (unsigned step = 0; step < STEPS_PER_UNIT; step++) {
      state = state * 6364136223846793005u + 1442695040888963407u;
      state ^= cells[state >> 48] += (uint32_t)(state >> 16);
    }
  }
  printf("%u %u %016llx\n", seed, size, (unsigned long long)state);
  return 0;
}
