// Sets errno as glibc does. These functions come from Zig's compiler_rt, whose sources are not C, so the linker wraps them.
#include <errno.h>
#include <math.h>

// The reference makes the linker load the real function.
#define WRAP(name, type) \
  type (*const __askee_##name##_reference)(type) = name; \
  type __real_##name(type); \
  type __wrap_##name(type x) { \
    if (__builtin_isinf(x)) errno = EDOM; \
    return __real_##name(x); \
  }

WRAP(sin, double) WRAP(cos, double) WRAP(tan, double) WRAP(sinf, float) WRAP(cosf, float) WRAP(tanf, float)
