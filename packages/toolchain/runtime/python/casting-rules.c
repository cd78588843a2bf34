/* Allows the casts to the narrow type that are safe natively. cast-loops.c checks their values. */

enum { FORCE_CAST = 0x10, BASE_CLASS = 0x40 };

static int is_natively_safe(int from, int to) { return to == LONG && (from == INT64 || from == UINT || from == ULONG); }

Object *__wrap_PyArray_FromArray(Array *array, Descr *type, int flags) {
  if (type && is_natively_safe(array->descr->number, type->number)) flags |= FORCE_CAST;
  return __real_PyArray_FromArray(array, type, flags);
}

/* The ufunc whose loops NumPy is searching. */
static Ufunc *searched_ufunc;

WRAP(int, linear_search_type_resolver, Ufunc *ufunc, Array **operands, int in, int out, int any_object, Descr **types) {
  searched_ufunc = ufunc;
  int result = __real_linear_search_type_resolver(ufunc, operands, in, out, any_object, types);
  searched_ufunc = NULL;
  return result;
}

static int has_input_type(Ufunc *ufunc, int number) {
  for (int i = 0; i < ufunc->loop_count * ufunc->operands; i++)
    if (i % ufunc->operands < ufunc->inputs && ufunc->types[i] == number) return 1;
  return 0;
}

/* A narrow operand must not choose the loop of int32, and int64 may choose the narrow one if there is no other, as in SciPy. */
static unsigned char correct_loop_search(unsigned char can_cast, int from, int to) {
  if (!searched_ufunc) return can_cast;
  if (from == LONG && to == INT && has_input_type(searched_ufunc, LONG)) return 0;
  return can_cast || (is_natively_safe(from, to) && !has_input_type(searched_ufunc, INT64));
}

WRAP(unsigned char, PyArray_CanCastTypeTo, Descr *from, Descr *to, int casting) {
  return correct_loop_search(__real_PyArray_CanCastTypeTo(from, to, casting), from->number, to->number);
}

/* Set by `astype` until it has checked its cast. */
static int is_in_astype;

WRAP(unsigned char, PyArray_CanCastArrayTo, Array *from, Descr *to, int casting) {
  enum { SAFE_CASTING = 2, WAS_PYTHON_INT = 1 << 30 };
  int is_allowed = is_in_astype && casting == SAFE_CASTING && is_natively_safe(from->descr->number, to->number);
  is_in_astype = 0;
  unsigned char can_cast = is_allowed || __real_PyArray_CanCastArrayTo(from, to, casting);
  return from->flags & WAS_PYTHON_INT ? can_cast : correct_loop_search(can_cast, from->descr->number, to->number);
}
