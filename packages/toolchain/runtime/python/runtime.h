/*
 * Declares what the runtime's module contains, because its wheel has no headers. The structures are the leading fields of those
 * in CPython 3.15 and NumPy 2.5.2 for wasm32. Compare them with the sources whenever the pinned wheel changes.
 */
#include <stddef.h>
#include <stdint.h>

typedef struct Object {
  int32_t references;
  struct Type *type;
} Object;

typedef struct Type {
  Object head;
  int size;
  const char *name;
} Type;

/* _PyInterpreterFrame. The lowest bit of `function` and of each slot is a tag. */
typedef struct Frame {
  void *code;
  struct Frame *previous;
  uintptr_t function;
  Object *globals;
  void *builtins, *locals, *object, *instruction;
  uintptr_t *stack_top;
  uint16_t return_offset;
  char owner, visited;
  /* The locals, followed by the stack. */
  uintptr_t slots[];
} Frame;

/* PyArray_Descr */
typedef struct {
  Object head;
  Type *scalar_type;
  char kind, code, byte_order, unused;
  int number;
  uint64_t flags;
  int size;
} Descr;

/* PyArrayObject_fields */
typedef struct {
  Object head;
  char *data;
  int rank, *shape, *strides;
  Object *base;
  Descr *descr;
  int flags;
} Array;

typedef struct {
  Object head;
  int32_t value;
} NarrowScalar;

typedef struct {
  Object head;
  int64_t value;
} WideScalar;

/* PyUFuncObject */
typedef struct {
  Object head;
  int inputs, outputs, operands, identity;
  void *loops, *data;
  int loop_count, flags;
  /* `types` has the type number of each operand of each loop. */
  const char *name, *types;
} Ufunc;

/* PyArrayMethod_Context */
typedef struct {
  void *caller, *method, *descrs;
  uint64_t flags;
} MethodContext;

/* NumPy's type numbers. */
enum { BOOL = 0, INT = 5, UINT, LONG, ULONG, INT64, UINT64 };

#define WRAP(result, name, ...)     \
  result __real_##name(__VA_ARGS__); \
  result __wrap_##name(__VA_ARGS__)
#define INLINE static inline __attribute__((always_inline))

/* The parameters of a vectorcall. `args` has `count` positional arguments, and then one for each name in `keywords`. */
#define VECTORCALL Object *self, Object *const *args, int count, Object *keywords
#define FORWARDED self, args, count, keywords
/* The parameters of a loop of a ufunc, and of a loop of a cast or of `ufunc.at`. */
#define UFUNC_LOOP char **data, const int *length, const int *steps, void *extra
#define METHOD_LOOP MethodContext *context, char *const *data, const int *length, const int *steps, void *extra

int strcmp(const char *, const char *);
int strncmp(const char *, const char *, size_t);
double log(double);
double log1p(double);
double pow(double, double);

void _Py_DecRef(Object *);
Frame *_PyEval_GetFrame(void);
Object *PyDict_GetItem(Object *, Object *);
Object *PyDict_GetItemString(Object *, const char *);
Object *PyDict_New(void);
void PyErr_Clear(void);
int PyErr_ExceptionMatches(Object *);
Object *PyErr_GetRaisedException(void);
Object *PyErr_Occurred(void);
void PyErr_SetRaisedException(Object *);
void PyErr_SetString(Object *, const char *);
int PyGILState_Ensure(void);
void PyGILState_Release(int);
int64_t PyLong_AsLongLongAndOverflow(Object *, int *);
Object *PyLong_FromLongLong(int64_t);
Object *PyObject_CallNoArgs(Object *);
Object *PyRun_StringFlags(const char *, int, Object *, Object *, void *);
int PySys_SetObject(const char *, Object *);
Object *PyTuple_GetItem(Object *, int);
int PyTuple_SetItem(Object *, int, Object *);
int PyTuple_Size(Object *);
int PyType_IsSubtype(Type *, Type *);
const char *PyUnicode_AsUTF8(Object *);
Object *PyUnicode_FromString(const char *);

float npy_half_to_float(uint16_t);
int PyArray_DescrConverter(Object *, Descr **);
Descr *PyArray_DescrFromType(int);
Descr *PyArray_DescrNewByteorder(Descr *, char);
Object *PyArray_FromAny(Object *, Descr *, int, int, int, Object *);
Object *__real_PyArray_FromArray(Array *, Descr *, int);
Array *PyArray_NewFromDescr(Type *, Descr *, int, const int *, const int *, void *, int, Object *);
Object *PyArray_Scalar(void *, Descr *, Object *);
Object *PyArray_View(Object *, Descr *, Type *);

/* Returns a new reference. Immortal objects have counts from 2^30. */
static Object *retain(void *pointer) {
  Object *object = pointer;
  if ((uint32_t)object->references < 1 << 30) object->references++;
  return object;
}

static void release(void *object) {
  if (object) _Py_DecRef(object);
}

/* The built-in descriptors are immortal, so their references need no counting. */
static Descr *descr(int number) { return PyArray_DescrFromType(number); }

static int count_keywords(Object *keywords) { return keywords ? PyTuple_Size(keywords) : 0; }

/* Returns a borrowed reference to a keyword argument, or NULL. */
static Object *find_keyword(const char *name, Object *const *args, int count, Object *keywords) {
  for (int i = 0; i < count_keywords(keywords); i++)
    if (strcmp(PyUnicode_AsUTF8(PyTuple_GetItem(keywords, i)), name) == 0) return args[count + i];
  return NULL;
}
