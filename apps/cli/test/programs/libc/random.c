#include "show.h"

int main(void) {
  INT(RAND_MAX);
  INT(rand());
  INT(lrand48());
  unsigned seeds[] = {0, 1, 42, 0x7fffffff, 0x80000000, 0xffffffff};
  int sizes[] = {8, 31, 32, 64, 100, 128, 256, 300};
  static int state[75], copy[75];
  for (int i = 0; i < COUNT(seeds); i++) {
    unsigned seed = seeds[i];
    INT(srand(seed), rand());
    INT(srand48(seed), mrand48());
    REAL(drand48());
    for (int j = 0; j < COUNT(sizes); j++) {
      char *previous = initstate(seed, (char *)state, sizes[j]);
      for (int k = 0; k < 100; k++) random();
      INT(random());
      INT(setstate(previous) == (char *)state);
      INT(rand());
      // Programs save a generator by copying its state.
      INT(setstate(memcpy(copy, state, sizeof copy)), random());
      INT(srandom(seed + 1), random());
      setstate(previous);
      struct random_data own = {0};
      int value;
      INT(initstate_r(seed, (char *)state, sizes[j], &own), random_r(&own, &value), value);
      INT(srandom_r(5, &own), random_r(&own, &value), value);
    }
    struct drand48_data own;
    double real;
    long integer;
    REAL(srand48_r(seed, &own), drand48_r(&own, &real), real);
    INT(lrand48_r(&own, &integer), integer);
    INT(mrand48_r(&own, &integer), integer);
    for (int j = 0; j < 3; j++) INT(rand_r(&seed));
    INT(seed);
  }
  INT(!initstate(1, (char *)state, 7));
}
