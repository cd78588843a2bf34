/* Computes with narrow scalars as int64. A result is narrow again if it fits, because libraries add it to narrow arrays. */

/* Whether NumPy would convert the object to the narrow type when it meets a narrow scalar. */
static int is_small_integer(Object *object) {
  if (object->type == int_type || object->type == bool_type) return 1;
  for (int number = BOOL; number <= LONG; number++)
    if (number != UINT && is_scalar(object, number)) return 1;
  return 0;
}

static Object *narrow_if_possible(Object *result) {
  if (!result || !is_scalar(result, INT64) || !fits_narrow(((WideScalar *)result)->value)) return result;
  int32_t value = ((WideScalar *)result)->value;
  release(result);
  return PyArray_Scalar(&value, descr(LONG), NULL);
}

static int has_narrow_result(Object *a, Object *b) {
  return (is_narrow_scalar(a) || is_narrow_scalar(b)) && is_small_integer(a) && is_small_integer(b);
}

static Object *compute_wide(Object *(*operation)(Object *, Object *), Object *a, Object *b) {
  a = widen(a);
  b = widen(b);
  Object *result = a && b ? narrow_if_possible(operation(a, b)) : NULL;
  release(a);
  release(b);
  return result;
}

/* An int32 on the left would otherwise decide the type. */
#define BINARY(name, operation)                                                                        \
  Object *operation(Object *, Object *);                                                               \
  WRAP(Object *, long_##name, Object *a, Object *b) {                                                  \
    return has_narrow_result(a, b) ? compute_wide(operation, a, b) : __real_long_##name(a, b);         \
  }                                                                                                    \
  WRAP(Object *, int_##name, Object *a, Object *b) {                                                   \
    return has_narrow_result(a, b) ? compute_wide(operation, a, b) : __real_int_##name(a, b);          \
  }
BINARY(add, PyNumber_Add)
BINARY(subtract, PyNumber_Subtract)
BINARY(multiply, PyNumber_Multiply)
BINARY(floor_divide, PyNumber_FloorDivide)
BINARY(true_divide, PyNumber_TrueDivide)
BINARY(remainder, PyNumber_Remainder)
BINARY(lshift, PyNumber_Lshift)
BINARY(rshift, PyNumber_Rshift)
BINARY(and, PyNumber_And)
BINARY(or, PyNumber_Or)
BINARY(xor, PyNumber_Xor)

Object *PyNumber_Power(Object *, Object *, Object *);
static Object *raise_to_power(Object *a, Object *b) { return PyNumber_Power(a, b, none); }

#define POWER(name)                                                                                         \
  WRAP(Object *, name, Object *a, Object *b, Object *modulus) {                                             \
    return modulus == none && has_narrow_result(a, b) ? compute_wide(raise_to_power, a, b) : __real_##name(a, b, modulus); \
  }
POWER(long_power)
POWER(int_power)

#define NEGATING(name)                                                                            \
  WRAP(Object *, name, Object *a) {                                                               \
    if (((NarrowScalar *)a)->value != INT32_MIN) return __real_##name(a);                         \
    return PyArray_Scalar(&(int64_t){-(int64_t)INT32_MIN}, descr(INT64), NULL);                   \
  }
NEGATING(long_negative)
NEGATING(long_absolute)
