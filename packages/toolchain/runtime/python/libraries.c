/* Adapts the compiled code of other libraries that depends on the wheel's own types. library_patches.py adapts their Python. */

/* It declares arrays of dtype=int as long. */
WRAP(Object *, __pyx_pw_7sklearn_5utils_7_random_9sample_without_replacement, VECTORCALL) {
  needs_narrow_int++;
  Object *sample = __real___pyx_pw_7sklearn_5utils_7_random_9sample_without_replacement(FORWARDED);
  needs_narrow_int--;
  return sample && default_integer() == INT64 ? widen_result(sample, 0) : sample;
}

/* Its arrays of NPY_INT32 become the indices of sparse matrices. */
WRAP(int, __pyx_f_7sklearn_5utils_16_vector_sentinel_22StdVectorSentinelInt32_get_typenum, Object *self) { return INT; }

/* Changes the type of those arrays in a tuple that the bits of `selected` name, and returns the bits of the changed ones. */
static uint64_t relabel_arrays(Object *args, uint64_t selected, int from, int to) {
  uint64_t changed = 0;
  for (int i = 0; i < PyTuple_Size(args) && i < 64; i++) {
    Array *array = (Array *)PyTuple_GetItem(args, i);
    if (!(selected >> i & 1) || !is_instance(&array->head, array_type) || array->descr != descr(from)) continue;
    array->descr = descr(to);
    changed |= 1ull << i;
  }
  return changed;
}

/* These functions compare an argument's type with NPY_INT32, which was long when they were compiled. */
#define WITH_INT32_AS_LONG(call)                              \
  uint64_t changed = relabel_arrays(args, -1, INT, LONG);     \
  Object *result = call;                                      \
  relabel_arrays(args, changed, LONG, INT);                   \
  return result

WRAP(Object *, lbfgsb_setulb, Object *self, Object *args) { WITH_INT32_AS_LONG(__real_lbfgsb_setulb(self, args)); }
WRAP(Object *, slsqp, Object *self, Object *args) { WITH_INT32_AS_LONG(__real_slsqp(self, args)); }
WRAP(Object *, dvode_wrapper, Object *self, Object *args, Object *keywords) {
  WITH_INT32_AS_LONG(__real_dvode_wrapper(self, args, keywords));
}
WRAP(Object *, zvode_wrapper, Object *self, Object *args, Object *keywords) {
  WITH_INT32_AS_LONG(__real_zvode_wrapper(self, args, keywords));
}
