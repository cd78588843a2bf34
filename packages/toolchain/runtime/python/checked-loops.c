/* Makes the arithmetic of narrow arrays raise OverflowError instead of wrapping. */

/* A ufunc's loop has no result, so it sets this. */
static int loop_status;

WRAP(int, generic_wrapped_legacy_loop, METHOD_LOOP) {
  int status = __real_generic_wrapped_legacy_loop(context, data, length, steps, extra) | loop_status;
  loop_status = 0;
  return status;
}

/* These three return the exact result, or else a value that does not fit either. */
static int64_t power(int64_t base, int64_t exponent) {
  if (base >= -1 && base <= 1) return 0;
  int64_t result = 1;
  while (exponent-- > 0 && fits_narrow(result)) result *= base;
  return result;
}

static int64_t least_common_multiple(int64_t a, int64_t b) {
  int64_t divisor = a, rest = b;
  while (rest) {
    int64_t next = divisor % rest;
    divisor = rest;
    rest = next;
  }
  return divisor ? __builtin_llabs(a / divisor * b) : 0;
}

static int64_t shift_left(int64_t value, int64_t bits) {
  if (value == 0 || bits < 0 || bits > 63) return 0;
  return bits > 31 ? INT64_MAX : value * (1ll << bits);
}

#define ITEM(operand) (*(int32_t *)(data[operand] + i * steps[operand]))

/* Computes one item at a time, because reductions and accumulations read their own output. With one input, `b` equals `a`. */
#define CHECKED_LOOP(name, inputs, exact)                                       \
  WRAP(void, LONG_##name, UFUNC_LOOP) {                                         \
    for (int i = 0, n = *length; i < n; i++) {                                  \
      [[maybe_unused]] int64_t a = ITEM(0), b = ITEM(inputs - 1), result = exact; \
      if (!fits_narrow(result)) return (void)(loop_status = raise_narrow_overflow()); \
      ITEM(inputs) = result;                                                    \
    }                                                                           \
  }
CHECKED_LOOP(add, 2, a + b)
CHECKED_LOOP(subtract, 2, a - b)
CHECKED_LOOP(multiply, 2, a * b)
CHECKED_LOOP(square, 1, a * a)
CHECKED_LOOP(negative, 1, -a)
CHECKED_LOOP(absolute, 1, a < 0 ? -a : a)
CHECKED_LOOP(left_shift, 2, shift_left(a, b))
CHECKED_LOOP(lcm, 2, least_common_multiple(a, b))

/* NumPy's loop computes each item, because it also raises the error for a negative exponent. */
WRAP(void, LONG_power, UFUNC_LOOP) {
  for (int i = 0, n = *length; i < n; i++) {
    if (!fits_narrow(power(ITEM(0), ITEM(1)))) return (void)(loop_status = raise_narrow_overflow());
    __real_LONG_power((char *[]){(char *)&ITEM(0), (char *)&ITEM(1), (char *)&ITEM(2)}, &(int){1}, steps, extra);
  }
}

/* These always fail, so that retry.c computes them with int64. */
#define REFUSED_LOOP(name) \
  WRAP(void, LONG_##name, UFUNC_LOOP) { loop_status = raise_narrow_overflow(); }
REFUSED_LOOP(matmul)
REFUSED_LOOP(vecdot)
REFUSED_LOOP(matvec)
REFUSED_LOOP(vecmat)

/* The loops of `ufunc.at`. Their operands are the array, the indices and the values, and `steps[3]` is the array's length. */
#define CHECKED_AT(name, operator)                                                                        \
  WRAP(int, LONG_##name##_indexed, METHOD_LOOP) {                                                         \
    for (int i = 0; i < *length; i++) {                                                                   \
      int32_t *target = (int32_t *)(data[0] + steps[0] * (ITEM(1) < 0 ? ITEM(1) + steps[3] : ITEM(1)));   \
      int64_t result = (int64_t)*target operator ITEM(2);                                                 \
      if (!fits_narrow(result)) return raise_narrow_overflow();                                           \
      *target = result;                                                                                   \
    }                                                                                                     \
    return 0;                                                                                             \
  }
CHECKED_AT(add, +)
CHECKED_AT(subtract, -)
CHECKED_AT(multiply, *)

WRAP(void, LONG_dot, char *a, int a_step, char *b, int b_step, int32_t *out, int length, void *unused) {
  uint64_t sum = 0;
  for (int i = 0; i < length; i++) sum += (int64_t)*(int32_t *)(a + i * a_step) * *(int32_t *)(b + i * b_step);
  if (!fits_narrow(sum)) raise_narrow_overflow();
  *out = sum;
}

/* Continues a range from its first two items. */
WRAP(int, LONG_fill, int32_t *range, int length, void *unused) {
  int64_t last = range[0] + ((int64_t)range[1] - range[0]) * (length - 1);
  return fits_narrow(last) ? __real_LONG_fill(range, length, unused) : raise_narrow_overflow();
}

/* Einsum has too many loops to check, so it always computes with int64. */
WRAP(Object *, PyArray_EinsteinSum, char *subscripts, int count, Object **operands, Descr *type, int order, int casting,
     Object *out) {
  if (out && is_narrow_array(out)) {
    raise_narrow_overflow();
    return NULL;
  }
  for (int i = 0; i < count; i++) {
    Object *wide = widen(operands[i]);
    if (!wide) return NULL;
    /* The caller releases the items of its list. */
    release(operands[i]);
    operands[i] = wide;
  }
  return __real_PyArray_EinsteinSum(subscripts, count, operands, widen_descr(type), order, casting, out);
}
