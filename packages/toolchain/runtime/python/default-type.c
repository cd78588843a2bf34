/* Makes int64 the default integer. The internal arrays of compiled libraries stay narrow, because they are mixed with indices. */

/* The frame that is calling np.array or np.asarray. Libraries convert the researcher's lists with those. */
static Frame *converting_frame;

static int default_integer(void) {
  Frame *frame = _PyEval_GetFrame();
  if (frame == converting_frame && author_of(frame) != NUMPY) return INT64;
  return author_outside_numpy() == COMPILED_LIBRARY ? LONG : INT64;
}

static Object *convert(Object *(*converter)(VECTORCALL), VECTORCALL) {
  Frame *outer = converting_frame;
  converting_frame = _PyEval_GetFrame();
  Object *array = converter(FORWARDED);
  converting_frame = outer;
  return array;
}

static int has_dtype(Object *const *args, int count, Object *keywords) {
  Object *dtype = count > 1 ? args[1] : find_keyword("dtype", args, count, keywords);
  return dtype && dtype != none;
}

/* The data that enters a computing library is widened. */
#define CONVERTER(name)                                                                                 \
  WRAP(Object *, array_##name, VECTORCALL) {                                                            \
    Object *array = convert(__real_array_##name, FORWARDED);                                            \
    if (!array || !is_narrow_array(array) || has_dtype(args, count, keywords)) return array;            \
    return IS_CALLED_BY(COMPUTING_LIBRARY, name) ? widen_and_release(array) : array;                    \
  }
CONVERTER(array)
CONVERTER(asarray)
CONVERTER(asanyarray)
CONVERTER(ascontiguousarray)

WRAP(Descr *, int_default_descriptor, Object *self) { return descr(default_integer()); }

WRAP(Descr *, discover_descriptor_from_pylong, Object *self, Object *value) {
  Descr *found = __real_discover_descriptor_from_pylong(self, value);
  return found && found->number == LONG ? descr(default_integer()) : found;
}

WRAP(Object *, int_common_dtype, Object *self, Type *other) {
  return other == descr(BOOL)->head.type ? retain(descr(INT64)->head.type) : __real_int_common_dtype(self, other);
}

/* The first array that NumPy creates stands for Python's integers when a loop is chosen. */
WRAP(Object *, PyArray_Zeros, int rank, int *shape, Descr *type, int is_fortran) {
  return __real_PyArray_Zeros(rank, shape, python_globals ? type : widen_descr(type), is_fortran);
}

WRAP(Object *, PyArray_ArangeObj, Object *start, Object *stop, Object *step, Descr *type) {
  Object *range = __real_PyArray_ArangeObj(start, stop, step, type);
  return range && !type && default_integer() == INT64 ? widen_and_release(range) : range;
}

/* Sums and products of booleans and small integers. Those of narrow arrays are checked. */
WRAP(Object *, reducelike_promote_and_resolve, Ufunc *ufunc, Array *array, Array *out, Object **signature, int is_uniform,
     Descr **descrs, int casting, char *method) {
  Descr *type = array->descr;
  int is_small = type->number <= ULONG && type->number != LONG;
  if (is_small && !signature[0] && !out && (strcmp(ufunc->name, "add") == 0 || strcmp(ufunc->name, "multiply") == 0)) {
    int number = type->number == BOOL ? default_integer() : type->kind == 'u' ? UINT64 : INT64;
    signature[0] = retain(descr(number)->head.type);
  }
  return __real_reducelike_promote_and_resolve(ufunc, array, out, signature, is_uniform, descrs, casting, method);
}
