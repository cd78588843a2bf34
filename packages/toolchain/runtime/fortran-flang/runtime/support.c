// Functions that src/fortran/ir.ts makes Fortran programs call, and those that flang's runtime lacks.
#include <complex.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static _Noreturn void fail(const char *message) {
  fprintf(stderr, "fatal Fortran runtime error: %s\n", message);
  exit(2);
}

// flang does not check for a null pointer, and a write to address 0 does not trap.
void *_FortranAskee_malloc(uint64_t size) {
  void *memory = size > SIZE_MAX ? NULL : malloc(size == 0 ? 1 : size);
  if (memory == NULL) fail("out of memory");
  return memory;
}

int _FortranAskee_reserve_closure(int *count, int limit) {
  if (*count == limit) fail("a procedure that passes an internal procedure as an argument has recursed too deeply");
  return (*count)++;
}

// Smith's method, which rounds as gfortran's complex division does.
#define DIVIDE(name, type)                                                       \
  type complex _FortranAskee_##name(type a, type b, type c, type d) {            \
    if (__builtin_fabs(c) < __builtin_fabs(d)) {                                 \
      type ratio = c / d, scale = c * ratio + d;                                 \
      return __builtin_complex((a * ratio + b) / scale, (b * ratio - a) / scale); \
    }                                                                            \
    type ratio = d / c, scale = d * ratio + c;                                   \
    return __builtin_complex((b * ratio + a) / scale, (b - a * ratio) / scale);  \
  }
DIVIDE(__divsc3, float)
DIVIDE(__divdc3, double)

// WebAssembly always rounds to nearest, and has neither exception flags nor traps.
int _FortranAMapException(int flags) { return flags; }
int _FortranAskee_fegetexcept(void) { return 0; }
int _FortranAskee_fedisableexcept(int flags) { return 0; }
int _FortranAskee_fegetmode(void *mode) { return 0; }
int _FortranAskee_fesetmode(void *mode) { return 0; }

int _FortranAskee_feenableexcept(int flags) {
  if (flags != 0) fail("IEEE_SET_HALTING_MODE: a task cannot halt on a floating-point exception");
  return 0;
}

void _FortranAskee_set_rounding(int mode) {
  if (mode != 1) fail("IEEE_SET_ROUNDING_MODE: a task can only round to nearest");
}

// The procedures of module/omp_lib.f90. They are weak, because some programs bring their own.
#define WEAK __attribute__((weak))
WEAK int omp_get_thread_num_(void) { return 0; }
WEAK int omp_get_num_threads_(void) { return 1; }
WEAK int omp_get_max_threads_(void) { return 1; }
WEAK int omp_get_num_procs_(void) { return 1; }
WEAK int omp_in_parallel_(void) { return 0; }
WEAK double omp_get_wtime_(void) { return (double)clock() / CLOCKS_PER_SEC; }
WEAK void omp_set_num_threads_(int *count) {}
WEAK void omp_set_dynamic_(int *enabled) {}

// Replaces the C library's function, which has only double precision. Each step of Newton's method doubles the digits.
long double sqrtl(long double x) {
  if (!(x > 0) || isinf(x)) return x < 0 ? NAN : x;
  int half = ilogbl(x) / 2;
  long double scaled = scalbnl(x, -2 * half), root = __builtin_sqrt((double)scaled);
  for (int step = 0; step < 2; step++) root += (scaled - root * root) / (2 * root);
  return scalbnl(root, half);
}

// The REAL(16) functions that the C library computes in full precision. It computes the others as doubles, so they stay undefined.
#define QUAD(type, name, function) \
  type _FortranA##name##F128(long double x) { return function(x); }
QUAD(long double, Sqrt, sqrtl)
QUAD(long double, Asin, asinl)
QUAD(long double, Acos, acosl)
QUAD(long double, Atan, atanl)
QUAD(long double, Trunc, truncl)
QUAD(long double, Round, roundl)
QUAD(long double, Floor, floorl)
QUAD(long double, Ceil, ceill)
QUAD(int32_t, Lround, lroundl)
QUAD(int64_t, Llround, llroundl)
long double _FortranAAtan2F128(long double y, long double x) { return atan2l(y, x); }
long double _FortranAHypotF128(long double x, long double y) { return hypotl(x, y); }
