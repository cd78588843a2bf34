// The first argument selects a case. Each function named stops_… gives another value if long has 32 bits.
#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef long count_t;
typedef count_t total_t;
typedef int small_t;
typedef double *vector_t;
struct record { long total; int bits : 5; };

volatile long top = 2147483647, bottom = -2147483647 - 1, one = 1;
volatile int64_t large = 10000000000;
volatile uint32_t word = 4000000000u;
volatile size_t size = 2000000000;
volatile double real = 1e10;
volatile int forty = 40;

long stops_sum(void) { long sum = 0; for (int i = 0; i < 100000 * one; i++) sum += i; return sum; }
long stops_product(void) { return top * 2; }
long stops_difference(void) { return bottom - 1; }
long stops_typedef(void) { total_t a = top, b = one; return a + b; }
long stops_increment(void) { count_t a = top; a++; return a; }
long stops_decrement(void) { long a = bottom; return --a; }
long stops_member(void) { struct record r = {top, 0}; r.total += 1; return r.total; }
long stops_negation(void) { return -bottom; }
long stops_division(void) { return bottom / -one; }
long stops_labs(void) { return labs(bottom); }
long stops_fast_type(void) { int_fast32_t a = top; a *= a; return a; }
long stops_constants(void) { return 100000L * 100000L; }
long stops_literal(void) { long a = 3000000000; return a; }
long stops_shift_count(void) { return one << forty; }
long stops_shift_right(void) { return top >> forty; }
long stops_shift_bits(void) { long a = top; a <<= 2; return a; }
long stops_shift_constant(void) { return 1L << 31; }
long stops_shift_unsigned(void) { return (1UL << forty) > 1000; }
long stops_int64(void) { return large; }
long stops_add_int64(void) { long a = 1; a += large; return a; }
long stops_uint32(void) { return word; }
long stops_add_uint32(void) { long a = 1; a += word; return a; }
long stops_add_size(void) { long a = top; a += size; return a; }
long stops_times_size(void) { return top * sizeof(double); }
long stops_cast(void) { return (long)(large * 2) / 2; }
long stops_cast_typedef(void) { return (count_t)large; }
long stops_double(void) { return real; }
long stops_cast_double(void) { return (long)real; }
long stops_add_double(void) { long a = 0; a += real; return a; }
long stops_lround(void) { return lround(real); }
long stops_lrintf(void) { return lrintf(real); }
long stops_atol(void) { return atol("3000000000"); }
long stops_strtol(void) { return strtol("-3000000000", NULL, 10); }
long stops_strtoul(void) { return strtoul("5000000000", NULL, 10) / 10; }
long stops_sscanf(void) { long a; sscanf("3000000000", "%ld", &a); return a; }
long stops_unsigned_sum(void) { unsigned long a = 0; for (int i = 0; i < forty; i++) a += 130000000; return a / 10; }
long stops_unsigned_hash(void) { unsigned long a = 5381; for (int i = 0; i < forty; i++) a = a * 33 + i; return a % 1000; }
long stops_unsigned_collatz(void) { unsigned long a = 159487 * one, most = 0; for (; a > 1; a = a & 1 ? 3 * a + 1 : a / 2) if (a > most) most = a; return most / 10; }
long stops_unsigned_shift(void) { unsigned long a = top; a ^= a << 13; return a % 1000; }
long stops_unsigned_int64(void) { unsigned long a = large; return a / 10; }
long stops_negative_to_double(void) { long a = -3 * one; unsigned b = 2; double product = a * b; return product; }
long stops_negative_to_int64(void) { long a = -3 * one; unsigned b = 2; int64_t sum = a + b; return sum > 0; }
long stops_size_difference(void) { int64_t gap = strlen("a") - size; return gap > 0; }
long stops_size_product(void) { uint64_t bytes = size * 8; return bytes / 100; }
long stops_size_pairs(void) { size_t n = 100000 * one; return n * (n - 1) / 2; }
long stops_even_constant(void) { unsigned long gigabytes = 5 * one; return gigabytes * 1000000000UL / 10; }

// Portable generators and hashes.
unsigned long seed_twister(unsigned long state) { state = 1812433253 * (state ^ (state >> 30)) + 1; state &= 0xffffffffUL; return state; }
unsigned long temper(unsigned long y) { y ^= (y << 7) & 0x9d2c5680UL; return y ^ ((y << 15) & 0xefc60000UL); }
unsigned long congruential(unsigned long state) { return (state * 1103515245 + 12345) % 1048576; }
uint32_t scramble(uint32_t x) { return x * 2654435761UL + x; }
size_t bucket(size_t hash) { hash = 31 * hash + 7; hash *= 33; return (hash + 0x9e3779b9 + (hash << 6)) & 1023; }

#define SHOW(value) printf("%s = %lld\n", #value, (long long)(value))

// The same with any size of long.
void right(void) {
  small_t narrow = large;
  uint32_t hash = word * word + (word << 7);
  size_t none = size - size;
  long before = none - 1, gap = none - size, least = LONG_MAX, a = 7, b = 0;
  char byte = top;
  struct record r = {0, 0};
  r.bits = top;
  for (long i = 5; i < 9; i++) if (i * one < least) least = i;
  SHOW(narrow); SHOW(hash); SHOW(before); SHOW(gap); SHOW(least); SHOW(byte); SHOW(r.bits);
  long inner = (long)(int32_t)large; int64_t rest = size - 5, mixed = -one + word; SHOW(inner); SHOW(rest); SHOW(mixed);
  SHOW((int)large); SHOW((long)(int)large); SHOW((long)(one + (int)large)); SHOW((long)(large / 10));
  SHOW(-one << 31); SHOW(bottom >> 31); SHOW(1L >> 31); SHOW(1 << 31); SHOW(top + (int64_t)top);
  a -= size; SHOW(a);
  a += size; SHOW(a);
  a = -5; a += strlen("abc"); SHOW(a);
  a += none - size; SHOW(a);
  a = (uint64_t)-one; SHOW(a);
  SHOW(seed_twister(word)); SHOW(temper(word)); SHOW(congruential(word)); SHOW(scramble(word)); SHOW(bucket(word));
  unsigned long count = 3, total = 0;
  while (count--) total += strlen("") - one + 2;
  total += -one; SHOW(total); SHOW((long)count); SHOW(total & ~0UL << one);
  srand48(word); SHOW(lrand48()); srand48(large); SHOW(lrand48()); srand48((long)large); SHOW(lrand48());
  static char buffer[64];
  SHOW((((uintptr_t)&buffer[3] + 15) & ~(uintptr_t)15) % 16); SHOW((long)&buffer[9] - (long)&buffer[2]);
  SHOW((long long)((unsigned long)&buffer[9] + one - (unsigned long)&buffer[2]));
  SHOW(lround(-2.5 * one)); SHOW(atol("-2147483648")); SHOW(strtoul("4294967295", NULL, 10));
  SHOW(strtoul("-1", NULL, 10) == ULONG_MAX);
  SHOW(strtol("99999999999999999999", NULL, 10) == LONG_MAX && errno == ERANGE);
  SHOW(sscanf("5000000000 -2147483648 2147483647", "%*d %ld %ld", &a, &b)); SHOW(a); SHOW(b);
  printf("%ld %% %*lu %s %lld %.*f %zx\n", large, 12, (uint64_t)large, "and", -one, 1, real, large);
#ifdef WRAPS
  small_t wrapped = top;
  SHOW(wrapped + 1 < wrapped);
#endif

  double *first = malloc(40 * sizeof(double *));
  double *second = realloc(NULL, 40 * sizeof second);
  int64_t *third = calloc(40, sizeof(long));
  double *fourth = malloc(40 * sizeof(vector_t));
  double *volatile blocks[] = {first, second, (double *)third, fourth};
  for (int i = 0; i < 160; i++) blocks[i / 40][i % 40] = i;
  double sum = 0;
  for (int i = 0; i < 160; i++) sum += blocks[i / 40][i % 40];
  SHOW(sum);
}

int main(int count, char **args) {
#define CASE(name) if (!strcmp(args[1], #name)) SHOW(name());
  CASES
  if (!strcmp(args[1], "right")) right();
}
