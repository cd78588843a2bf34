/* Decides what the names of types mean. "int32" and "i4" are C's int, which wraps as it does natively. */

WRAP(int, PyArray_TypestrConvert, int size, int kind) {
  int number = __real_PyArray_TypestrConvert(size, kind);
  return number == LONG ? INT : number == ULONG ? UINT : number;
}

/* NumPy's hash of an int assumes that Python's hashes are wider. Equal numbers must have equal hashes. */
int32_t long_arrtype_hash(Object *), ulong_arrtype_hash(Object *);
int32_t __wrap_int_arrtype_hash(Object *scalar) { return long_arrtype_hash(scalar); }
int32_t __wrap_uint_arrtype_hash(Object *scalar) { return ulong_arrtype_hash(scalar); }

/* Every NumPy reads this as int32. Here it keeps an array narrow when it is pickled. */
static const char PICKLED_NARROW_NAME[] = "i04";

WRAP(Object *, arraydescr_reduce, Descr *self, Object *args) {
  Object *reduced = __real_arraydescr_reduce(self, args);
  if (reduced && self->number == LONG)
    PyTuple_SetItem(PyTuple_GetItem(reduced, 1), 0, PyUnicode_FromString(PICKLED_NARROW_NAME));
  return reduced;
}

/* Positive inside compiled functions that need "long" to mean int64, or `int` to mean the narrow type. */
static int needs_wide_long, needs_narrow_int;

static int is_named_by_researcher(Object *name) {
  /* NumPy's Python functions, such as np.ones, pass on the name that they were given. */
  return is_used_by(RESEARCHER, name) || (author_of(_PyEval_GetFrame()) == NUMPY && author_outside_numpy() == RESEARCHER);
}

WRAP(Descr *, _convert_from_any, Object *object, int align) {
  if (object == (Object *)int_type) return descr(needs_narrow_int ? LONG : INT64);
  /* The fields of a record, as in [("id", "l")] or "l,d", are converted by nested calls. */
  int is_name = object->type == str_type;
  int is_own = (is_name || object->type == list_type || object->type == tuple_type) && is_named_by_researcher(object);
  needs_wide_long += is_own;
  Descr *found = __real__convert_from_any(object, align);
  needs_wide_long -= is_own;
  if (!found || !is_name) return found;
  if (found->number == INT && found->byte_order != '>' && strcmp(PyUnicode_AsUTF8(object), PICKLED_NARROW_NAME) == 0)
    return descr(LONG);
  if ((found->number != LONG && found->number != ULONG) || !(is_own || needs_wide_long)) return found;
  Descr *wide = descr(found->number == LONG ? INT64 : UINT64);
  if (found->byte_order == '>') wide = PyArray_DescrNewByteorder(wide, '>');
  release(found);
  return wide;
}
