/* Gives sys.maxsize its native value, since programs use it as an upper bound for their data. */

static void set_maxsize(void) {
  Object *maxsize = PyLong_FromLongLong(INT64_MAX);
  if (!maxsize || PySys_SetObject("maxsize", maxsize) != 0) __builtin_trap();
  release(maxsize);
}

/* The entry point, and the function that runs a snapshot's imports. */
WRAP(int, run, void) {
  set_maxsize();
  return __real_run();
}
WRAP(void, run_private, const char *source) {
  set_maxsize();
  __real_run_private(source);
}

/* Positive inside the functions whose Py_ssize_t is a value that the program sees again, and not a limit. */
static int needs_exact_size;

/* As a size, sys.maxsize means "no limit": file.read(sys.maxsize), csv.field_size_limit(sys.maxsize). */
WRAP(int32_t, PyLong_AsSsize_t, Object *number) {
  int32_t size = __real_PyLong_AsSsize_t(number);
  if (size != -1 || needs_exact_size || !number || !PyErr_Occurred()) return size;
  Object *error = PyErr_GetRaisedException();
  if (strcmp(number->type->name, "int") == 0 && PyLong_AsLongLongAndOverflow(number, &(int){0}) == INT64_MAX) {
    release(error);
    return INT32_MAX;
  }
  PyErr_SetRaisedException(error);
  return -1;
}

#define WITH_EXACT_SIZE(call) \
  needs_exact_size++;         \
  auto result = call;         \
  needs_exact_size--;         \
  return result

WRAP(int32_t, range_length, Object *range) { WITH_EXACT_SIZE(__real_range_length(range)); }
WRAP(Object *, enum_new_impl, Type *type, Object *items, Object *start) { WITH_EXACT_SIZE(__real_enum_new_impl(type, items, start)); }
WRAP(Object *, itertools_count, Type *type, Object *args, Object *keywords) {
  WITH_EXACT_SIZE(__real_itertools_count(type, args, keywords));
}
