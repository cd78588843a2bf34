/* Finds out whose code is calling NumPy. */

typedef enum {
  /* The researcher's code, and the packages that were sent with it. */
  RESEARCHER,
  NUMPY,
  /* Its compiled code expects that default integers and indices have the same type. */
  COMPILED_LIBRARY,
  /* Its compiled code adds and multiplies in the type of its data, where no check reaches. */
  COMPUTING_LIBRARY,
  OTHER_LIBRARY,
} Author;

/* The first prefix that matches a path in the library's archive applies. */
static const struct {
  const char *prefix;
  Author author;
} AUTHORS[] = {
    {".zip/numpy/", NUMPY},
    /* It converts the array that receives the output. */
    {".zip/scipy/ndimage/_ni_support", COMPILED_LIBRARY},
    {".zip/scipy/ndimage/", COMPUTING_LIBRARY},
    {".zip/scipy/signal/_signaltools", COMPUTING_LIBRARY},
    {".zip/scipy/sparse/_", COMPUTING_LIBRARY},
    {".zip/pandas/", COMPILED_LIBRARY},
    {".zip/scipy/", COMPILED_LIBRARY},
    {".zip/sklearn/", COMPILED_LIBRARY},
    {".zip/statsmodels/", COMPILED_LIBRARY},
};

static int starts_with(const char *text, const char *prefix) { return strncmp(text, prefix, __builtin_strlen(prefix)) == 0; }

static Author author_of_path(const char *path) {
  if (!starts_with(path, "/usr/local/lib/python")) return RESEARCHER;
  while (*path && !starts_with(path, ".zip/")) path++;
  for (size_t i = 0; i < sizeof AUTHORS / sizeof *AUTHORS; i++)
    if (starts_with(path, AUTHORS[i].prefix)) return AUTHORS[i].author;
  return OTHER_LIBRARY;
}

static Author author_of(Frame *frame) {
  /* The cache retains its keys, so that their addresses are not used again. */
  static struct {
    Object *file;
    Author author;
  } cache[251];
  if (!frame || !file_key) return NUMPY;
  Object *file = PyDict_GetItem(frame->globals, file_key);
  if (!file || file->type != str_type) return RESEARCHER;
  auto entry = &cache[(uintptr_t)file % (sizeof cache / sizeof *cache)];
  if (entry->file == file) return entry->author;
  Object *pending = PyErr_GetRaisedException();
  const char *path = PyUnicode_AsUTF8(file);
  PyErr_SetRaisedException(pending);
  release(entry->file);
  entry->file = retain(file);
  return entry->author = path ? author_of_path(path) : RESEARCHER;
}

/* The interpreter puts frames without globals below a call from C, and below an `__init__`. */
static int has_globals(Frame *frame) {
  enum { OWNED_BY_INTERPRETER = 3 };
  return frame->owner < OWNED_BY_INTERPRETER && (frame->function & ~1u) != (uintptr_t)none;
}

/* Returns the author of the innermost frame that is not NumPy's. */
static Author author_outside_numpy(void) {
  for (Frame *frame = _PyEval_GetFrame(); frame; frame = frame->previous) {
    Author author = has_globals(frame) ? author_of(frame) : NUMPY;
    if (author != NUMPY) return author;
  }
  return NUMPY;
}

/* Whether a frame's code is using the object. Cython has no frames, so being the innermost frame proves nothing. */
static int is_on_stack(Frame *frame, Object *object) {
  for (uintptr_t *slot = frame->stack_top; slot > frame->slots; slot--)
    if ((slot[-1] & ~1u) == (uintptr_t)object) return 1;
  return 0;
}

static int is_used_by(Author author, Object *object) {
  Frame *frame = _PyEval_GetFrame();
  return frame && author_of(frame) == author && is_on_stack(frame, object);
}

/* Whether an author's own Python code is calling this method of ndarray, or this compiled function of NumPy. */
#define IS_CALLED_BY(author, name)                                                  \
  ({                                                                                \
    static Object *callable;                                                        \
    if (!callable && callables) callable = PyDict_GetItemString(callables, #name);  \
    callable && is_used_by(author, callable);                                       \
  })
