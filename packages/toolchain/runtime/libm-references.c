// Makes the linker load musl's versions of these functions before link-time optimization. LLVM treats them as intrinsics, so it
// refers to them only afterwards, when the less accurate weak definitions of Zig's compiler_rt are already loaded.
// The linker drops this table, and the functions that the program does not use.
#include <math.h>

#define ALL_TYPES(name) name##f, name, name##l

void *const __askee_libm_references[] = {
  ALL_TYPES(exp), ALL_TYPES(exp2), ALL_TYPES(log), ALL_TYPES(log2), ALL_TYPES(log10), ALL_TYPES(fma), ALL_TYPES(fmod),
  sinl, cosl, sincosl, tanl, sqrtl,
};
