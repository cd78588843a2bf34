#include <stdio.h>

/* Counts the primes below the number on standard input, slowly. */
int main(void) {
  unsigned limit, count = 0;
  if (scanf("%u", &limit) != 1) return 1;
  for (unsigned n = 2; n < limit; n++) {
    unsigned divisor = 2;
    while (divisor * divisor <= n && n % divisor != 0) divisor++;
    count += divisor * divisor > n;
  }
  printf("%u\n", count);
}
