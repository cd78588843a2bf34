// divide MILLIONS SEED: prints a checksum. Divisions use little fuel, so no checkpoint is due in the first minute.
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv) {
  unsigned long long x = 88172645463325252ull + atoi(argv[2]);
  for (long long i = atoi(argv[1]) * 1000000ll; i > 0; i--) x = x * 6364136223846793005ull + x % (i | 1);
  printf("%llu\n", x);
}
