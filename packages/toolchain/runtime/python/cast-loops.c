/* Checks the casts to the narrow type, and casts floats to integers as x86-64 does. */

/* `argmax(out=…)` casts the old content of its output to the narrow type, and then overwrites it. */
static int is_casting_output;

WRAP(Object *, _PyArray_ArgMinMaxCommon, Array *array, int axis, Array *out, int keeps_dimensions, unsigned char is_max) {
  is_casting_output = out && array->descr->kind != 'O';
  Object *result = __real__PyArray_ArgMinMaxCommon(array, axis, out, keeps_dimensions, is_max);
  is_casting_output = 0;
  return result;
}

/* The flag of casting="same_value", for which NumPy's own loops check each item. */
enum { SAME_VALUE = 1 };

/* Stores `converted` for each `x`, and fails unless `is_valid` holds for all. It has no branch, so that it can be vectorized. */
#define CAST_LOOP(name, Source, Target, source_step, target_step, converted, is_valid)          \
  WRAP(int, name, METHOD_LOOP) {                                                                \
    if (context->flags & SAME_VALUE) return __real_##name(context, data, length, steps, extra); \
    const char *from = data[0];                                                                 \
    char *to = data[1];                                                                         \
    int are_valid = 1;                                                                          \
    for (int i = 0, n = *length, by = source_step, to_by = target_step; i < n; i++) {           \
      Source x;                                                                                 \
      __builtin_memcpy(&x, from + i * by, sizeof x);                                            \
      are_valid &= is_valid;                                                                    \
      __builtin_memcpy(to + i * to_by, &(Target){converted}, sizeof(Target));                   \
    }                                                                                           \
    return are_valid || is_casting_output ? 0 : raise_narrow_overflow();                        \
  }

/* NumPy has four loops for each pair of types. `size` is that of a source item, of which a complex one has two Sources. */
#define CAST(pair, Source, size, Target, converted, is_valid)                                       \
  CAST_LOOP(_aligned_cast_##pair, Source, Target, steps[0], steps[1], converted, is_valid)          \
  CAST_LOOP(_aligned_contig_cast_##pair, Source, Target, size, sizeof(Target), converted, is_valid) \
  UNALIGNED(cast_##pair)                                                                            \
  UNALIGNED(contig_cast_##pair)
/* WebAssembly needs no alignment. */
#define UNALIGNED(name) \
  int __wrap__##name(METHOD_LOOP) { [[clang::noinline]] return __wrap__aligned_##name(context, data, length, steps, extra); }

/*
 * C leaves the cast of NaN and of a value that is out of range undefined. WebAssembly clamps them, whereas x86-64 gives the least
 * int32 or int64, and takes smaller types from its low bits. So -1.0 becomes the uint8 255.
 */
INLINE int32_t real_to_int32(double x) { return __builtin_fabs(x) < 0x1p31 ? (int32_t)x : INT32_MIN; }
INLINE int64_t real_to_int64(double x) { return __builtin_fabs(x) < 0x1p63 ? (int64_t)x : INT64_MIN; }
INLINE uint64_t real_to_uint64(double x) { return x >= 0x1p63 ? real_to_int64(x - 0x1p63) ^ INT64_MIN : real_to_int64(x); }

/* Libraries cast NaN and the infinities to indices where they ignore the result. */
INLINE int real_fits_narrow(double x) { return ((x > -0x1p31 - 1) & (x < 0x1p31)) | (x - x != 0); }

#define REAL_TO_NARROW(from, Source, size, real) CAST(from##_to_long, Source, size, int32_t, real_to_int32(real), real_fits_narrow(real))
#define REAL_TO_INTEGERS(from, Source, real)                                         \
  REAL_TO_NARROW(from, Source, sizeof(Source), real)                                 \
  CAST(from##_to_byte, Source, sizeof(Source), int8_t, real_to_int32(real), 1)       \
  CAST(from##_to_ubyte, Source, sizeof(Source), uint8_t, real_to_int32(real), 1)     \
  CAST(from##_to_short, Source, sizeof(Source), int16_t, real_to_int32(real), 1)     \
  CAST(from##_to_ushort, Source, sizeof(Source), uint16_t, real_to_int32(real), 1)   \
  CAST(from##_to_int, Source, sizeof(Source), int32_t, real_to_int32(real), 1)       \
  CAST(from##_to_uint, Source, sizeof(Source), uint32_t, real_to_int64(real), 1)     \
  CAST(from##_to_longlong, Source, sizeof(Source), int64_t, real_to_int64(real), 1)  \
  CAST(from##_to_ulonglong, Source, sizeof(Source), uint64_t, real_to_uint64(real), 1)

REAL_TO_INTEGERS(half, uint16_t, npy_half_to_float(x))
REAL_TO_INTEGERS(float, float, x)
REAL_TO_INTEGERS(double, double, x)
REAL_TO_NARROW(longdouble, long double, 16, (double)__builtin_truncl(x))
REAL_TO_NARROW(cfloat, float, 8, x)
REAL_TO_NARROW(cdouble, double, 16, x)
REAL_TO_NARROW(clongdouble, long double, 32, (double)__builtin_truncl(x))

CAST(longlong_to_long, int64_t, 8, int32_t, x, fits_narrow(x))
CAST(ulonglong_to_long, int64_t, 8, int32_t, x, fits_narrow(x))
CAST(uint_to_long, int32_t, 4, int32_t, x, x >= 0)
CAST(ulong_to_long, int32_t, 4, int32_t, x, x >= 0)

#define TIME_TO_NARROW(name)                                                              \
  WRAP(void, name, int64_t *from, int32_t *to, int length, void *source, void *target) { \
    for (int i = 0; i < length; i++)                                                      \
      if (!fits_narrow(from[i])) return (void)raise_narrow_overflow();                    \
    __real_##name(from, to, length, source, target);                                      \
  }
TIME_TO_NARROW(DATETIME_to_LONG)
TIME_TO_NARROW(TIMEDELTA_to_LONG)
