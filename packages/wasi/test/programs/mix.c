#include <stdio.h>
#include <stdlib.h>

/* Mixes a number for as many million rounds as the file in the first argument says, and prints it. */
int main(int argc, char **argv) {
  unsigned long long millions, state = 1;
  FILE *from = argc > 1 ? fopen(argv[1], "r") : NULL;
  if (!from || fscanf(from, "%llu", &millions) != 1) return EXIT_FAILURE;
  for (unsigned long long i = 0; i < millions * 1000000; i++) state = (state ^ state >> 29) * 31 + i;
  printf("%llu\n", state);
}
