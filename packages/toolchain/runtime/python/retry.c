/* Repeats with int64 an operation whose narrow operands have overflowed. One with an output cannot be repeated. */

enum { MAX_ARGUMENTS = 16, NO_OUTPUT = MAX_ARGUMENTS };

typedef struct {
  Object *self, *args[MAX_ARGUMENTS];
  int count;
} Arguments;

static void release_arguments(Arguments *arguments) {
  release(arguments->self);
  for (int i = 0; i < arguments->count; i++) release(arguments->args[i]);
}

static int has_output(int first_output, int last_output, Object *const *args, int count, Object *keywords) {
  for (int i = first_output; i < count && i <= last_output; i++)
    if (args[i] != none) return 1;
  Object *out = find_keyword("out", args, count, keywords);
  return out && (is_instance(out, array_type) || is_instance(out, tuple_type));
}

/* Like `widen`, but also for a list or tuple from which NumPy would make a narrow array. */
static Object *widen_operand(Object *object) {
  if (object->type != list_type && object->type != tuple_type) return widen(object);
  Object *array = PyArray_FromAny(object, NULL, 0, 0, 0, NULL);
  if (array && is_narrow_array(array)) return widen_and_release(array);
  release(array);
  PyErr_Clear();
  return retain(object);
}

/* Fills `wide`, and returns whether it is complete and differs from the call's arguments. The first `operands` may be lists. */
static int widen_arguments(Arguments *wide, int operands, VECTORCALL) {
  if (self && !(wide->self = widen(self))) return 0;
  int is_changed = wide->self != self;
  for (int i = 0; i < count + count_keywords(keywords); i++) {
    wide->args[wide->count++] = i < count && i < operands ? widen_operand(args[i]) : widen(args[i]);
    if (!wide->args[i]) return 0;
    is_changed |= wide->args[i] != args[i];
  }
  return is_changed;
}

/* Returns the final result of a call whose first attempt gave `result`. Its positional outputs lie in the given range. */
__attribute__((noinline)) static Object *retry(Object *result, Object *(*function)(VECTORCALL), int first_output, int last_output, VECTORCALL) {
  has_raised = 0;
  if (!PyErr_Occurred()) return result;
  release(result);
  if (!overflow_error || !PyErr_ExceptionMatches(overflow_error) || count + count_keywords(keywords) > MAX_ARGUMENTS) return NULL;
  Object *error = PyErr_GetRaisedException();
  Arguments wide = {};
  if (!has_output(first_output, last_output, args, count, keywords) && widen_arguments(&wide, first_output, FORWARDED)) {
    release(error);
    result = function(wide.self, wide.args, count, keywords);
  } else {
    PyErr_SetRaisedException(error);
    result = NULL;
  }
  release_arguments(&wide);
  return result;
}

INLINE Object *call_with_retry(Object *(*function)(VECTORCALL), int first_output, int last_output, VECTORCALL) {
  Object *result = function(FORWARDED);
  return result && !has_raised ? result : retry(result, function, first_output, last_output, FORWARDED);
}

Object *__real_ufunc_generic_fastcall(VECTORCALL, unsigned char is_outer);
static Object *call_ufunc(VECTORCALL) { return __real_ufunc_generic_fastcall(FORWARDED, 0); }
static Object *call_outer(VECTORCALL) { return __real_ufunc_generic_fastcall(FORWARDED, 1); }

Object *__wrap_ufunc_generic_fastcall(VECTORCALL, unsigned char is_outer) {
  /* Empty keywords avoid a shortcut that makes a lone Python integer narrow. */
  if (count == 1 && !keywords && args[0]->type == int_type) keywords = empty_tuple;
  int inputs = ((Ufunc *)self)->inputs;
  return is_outer ? call_with_retry(call_outer, inputs, count, FORWARDED) : call_with_retry(call_ufunc, inputs, count, FORWARDED);
}

enum { REDUCE, ACCUMULATE, REDUCE_AT };
Object *__real_PyUFunc_GenericReduction(VECTORCALL, int operation);
static Object *call_reduce(VECTORCALL) { return __real_PyUFunc_GenericReduction(FORWARDED, REDUCE); }
static Object *call_accumulate(VECTORCALL) { return __real_PyUFunc_GenericReduction(FORWARDED, ACCUMULATE); }
static Object *call_reduce_at(VECTORCALL) { return __real_PyUFunc_GenericReduction(FORWARDED, REDUCE_AT); }

Object *__wrap_PyUFunc_GenericReduction(VECTORCALL, int operation) {
  if (operation == REDUCE) return call_with_retry(call_reduce, 3, 3, FORWARDED);
  if (operation == ACCUMULATE) return call_with_retry(call_accumulate, 3, 3, FORWARDED);
  return call_with_retry(call_reduce_at, 4, 4, FORWARDED);
}

#define RETRIED(name, output) \
  WRAP(Object *, name, VECTORCALL) { return call_with_retry(__real_##name, output, output, FORWARDED); }
RETRIED(array_dot, 1)
RETRIED(array_matrixproduct, 2)
RETRIED(array_correlate, NO_OUTPUT)
RETRIED(array_correlate2, NO_OUTPUT)

#define RETRIED_WITHOUT_KEYWORDS(name)                                                    \
  Object *__real_##name(Object *self, Object *const *args, int count);                    \
  static Object *call_##name(VECTORCALL) { return __real_##name(self, args, count); }     \
  Object *__wrap_##name(Object *self, Object *const *args, int count) {                   \
    return call_with_retry(call_##name, NO_OUTPUT, NO_OUTPUT, self, args, count, NULL);   \
  }
RETRIED_WITHOUT_KEYWORDS(array_innerproduct)
RETRIED_WITHOUT_KEYWORDS(array_vdot)
RETRIED_WITHOUT_KEYWORDS(array_where)

WRAP(Object *, array_astype, VECTORCALL) {
  is_in_astype = 1;
  Object *result = call_with_retry(__real_array_astype, NO_OUTPUT, NO_OUTPUT, FORWARDED);
  is_in_astype = 0;
  if (result != self) return result;
  /* NumPy regards int and long as one type, and has returned the array with its old one. */
  int number = ((Array *)self)->descr->number;
  Object *dtype = count > 0 ? args[0] : find_keyword("dtype", args, count, keywords);
  Descr *wanted;
  if ((number != INT && number != LONG) || !PyArray_DescrConverter(dtype, &wanted)) return result;
  if (wanted->number == number) {
    release(wanted);
    return result;
  }
  release(result);
  return PyArray_View(self, wanted, NULL);
}
