/* Gives the researcher's code int64 where NumPy returns indices. Libraries keep the narrow type, which their compiled code needs. */

/* A view of a narrow argument must stay a view. */
static int is_replaceable(Object *result, int may_be_view) {
  if (is_narrow_scalar(result)) return 1;
  return is_narrow_array(result) && result->references == 1 && !(may_be_view && ((Array *)result)->base);
}

INLINE int contains_narrow(Object *result) {
  if (result->type == array_type) return ((Array *)result)->descr->number == LONG;
  if (result->type == float64_type) return 0;
  if (!is_instance(result, tuple_type)) return is_narrow(result);
  for (int i = 0; i < PyTuple_Size(result); i++)
    if (is_narrow(PyTuple_GetItem(result, i))) return 1;
  return 0;
}

/* Widens a new result, or the items of a new tuple. It takes over the reference. */
static Object *widen_result(Object *result, int may_be_view) {
  if (!is_instance(result, tuple_type)) return is_replaceable(result, may_be_view) ? widen_and_release(result) : result;
  for (int i = 0; result->references == 1 && i < PyTuple_Size(result); i++) {
    Object *item = PyTuple_GetItem(result, i);
    if (!is_replaceable(item, may_be_view)) continue;
    Object *wide = widen(item);
    if (!wide) {
      release(result);
      return NULL;
    }
    PyTuple_SetItem(result, i, wide);
  }
  return result;
}

/* Nearly all of NumPy's public functions are called through this one. The highest bit of `count` is a flag. */
WRAP(Object *, dispatcher_vectorcall, VECTORCALL) {
  Object *result = __real_dispatcher_vectorcall(FORWARDED);
  if (!result || !contains_narrow(result) || !is_used_by(RESEARCHER, self)) return result;
  int may_be_view = 0;
  for (int i = 0; i < (count & INT32_MAX) + count_keywords(keywords); i++) may_be_view |= is_narrow_array(args[i]);
  return widen_result(result, may_be_view);
}

#define INDEX_METHOD(name)                                                                 \
  WRAP(Object *, array_##name, VECTORCALL) {                                               \
    Object *result = __real_array_##name(FORWARDED);                                       \
    return result && IS_CALLED_BY(RESEARCHER, name) ? widen_result(result, 0) : result;     \
  }
INDEX_METHOD(argmax)
INDEX_METHOD(argmin)
INDEX_METHOD(argsort)
INDEX_METHOD(argpartition)
INDEX_METHOD(searchsorted)

WRAP(Object *, array_nonzero, Object *self, Object *args) {
  Object *result = __real_array_nonzero(self, args);
  return result && IS_CALLED_BY(RESEARCHER, nonzero) ? widen_result(result, 0) : result;
}

/* The bytes of a narrow array are not those of the native one. */
static Object *refuse_bytes(void) {
  raise_overflow("this array of np.intp has 32 bits in a task and 64 natively, so its bytes differ. Use a.astype(np.int64)");
  return NULL;
}

#define BYTES_METHOD(name)                                                                                \
  WRAP(Object *, array_##name, Object *self, Object *args, Object *keywords) {                            \
    if (is_narrow_array(self) && IS_CALLED_BY(RESEARCHER, name)) return refuse_bytes();                    \
    return __real_array_##name(self, args, keywords);                                                     \
  }
BYTES_METHOD(tobytes)
BYTES_METHOD(tofile)

/* The leading fields of Py_buffer. */
typedef struct {
  void *data;
  Object *owner;
} Buffer;

/* Hash functions and files ask for bytes without a format. */
WRAP(int, array_getbuffer, Object *array, Buffer *buffer, int flags) {
  enum { WITH_FORMAT = 4 };
  if (flags & WITH_FORMAT || !is_narrow_array(array) || !is_used_by(RESEARCHER, array))
    return __real_array_getbuffer(array, buffer, flags);
  buffer->owner = refuse_bytes();
  return -1;
}

WRAP(Object *, PyBytes_FromObject, Object *object) {
  return object && is_narrow_array(object) && is_used_by(RESEARCHER, object) ? refuse_bytes() : __real_PyBytes_FromObject(object);
}

WRAP(Object *, array_view, VECTORCALL) {
  Object *view = __real_array_view(FORWARDED);
  if (!view || !is_narrow_array(self) || is_narrow_array(view) || !IS_CALLED_BY(RESEARCHER, view)) return view;
  release(view);
  return refuse_bytes();
}
