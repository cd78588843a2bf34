/* Recognizes and widens narrow values, and reports their overflow. */

INLINE int fits_narrow(int64_t value) { return value == (int32_t)value; }

static int is_instance(Object *object, Type *type) {
  return type && (object->type == type || PyType_IsSubtype(object->type, type));
}
static int is_scalar(Object *object, int number) { return object->type == descr(number)->scalar_type; }
INLINE int is_narrow_scalar(Object *object) { return object->type == narrow_scalar_type; }
static int is_narrow_array(Object *object) { return is_instance(object, array_type) && ((Array *)object)->descr->number == LONG; }
static int is_narrow(Object *object) { return is_narrow_scalar(object) || is_narrow_array(object); }
static int is_narrow_dtype(Object *object) {
  return object->type == descr(LONG)->head.type || object == (Object *)narrow_scalar_type;
}

static Descr *widen_descr(Descr *type) { return type && type->number == LONG ? descr(INT64) : type; }

/* Returns a new reference to the int64 form of a narrow array, scalar or dtype, or else to the object itself. */
static Object *widen(Object *object) {
  if (is_narrow_scalar(object)) return PyArray_Scalar(&(int64_t){((NarrowScalar *)object)->value}, descr(INT64), NULL);
  if (is_narrow_array(object)) return __real_PyArray_FromArray((Array *)object, descr(INT64), 0);
  return is_narrow_dtype(object) ? (Object *)descr(INT64) : retain(object);
}

static Object *widen_and_release(Object *object) {
  Object *wide = widen(object);
  release(object);
  return wide;
}

/* Set with each error below, because some of NumPy's functions return a result although a loop has failed. */
static int has_raised;

/* Raises OverflowError, and returns -1. A loop may have released the interpreter's lock. */
static int raise_overflow(const char *message) {
  int state = PyGILState_Ensure();
  if (!PyErr_Occurred()) PyErr_SetString(overflow_error, message);
  PyGILState_Release(state);
  has_raised = 1;
  return -1;
}

static int raise_narrow_overflow(void) {
  return raise_overflow(
      "a value exceeds np.intp, which has 32 bits in a task and 64 natively. Convert the array first: a = a.astype(np.int64)");
}
