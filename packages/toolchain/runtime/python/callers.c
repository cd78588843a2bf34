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

/* Returns the author of the innermost frame that is not NumPy's. */
static Author author_outside_numpy(void) {
  enum { OWNED_BY_INTERPRETER = 3 };
  for (Frame *frame = _PyEval_GetFrame(); frame; frame = frame->previous) {
    Author author = frame->owner >= OWNED_BY_INTERPRETER ? NUMPY : author_of(frame);
    if (author != NUMPY) return author;
  }
  return NUMPY;
}

/* Whether the researcher's code has the object on its stack. Cython has no frames, so the innermost frame alone proves nothing. */
static int is_used_by_researcher(Object *object) {
  Frame *frame = _PyEval_GetFrame();
  if (author_of(frame) != RESEARCHER || !frame->stack_top) return 0;
  for (uintptr_t *slot = frame->stack_top; slot-- > frame->slots;)
    if ((*slot & ~1u) == (uintptr_t)object) return 1;
  return 0;
}

/* Whether the researcher's code is calling this method of ndarray. `*method` caches its descriptor. */
static int is_method_called_by_researcher(const char *name, Object **method) {
  if (!array_methods) return 0;
  if (!*method) *method = PyDict_GetItemString(array_methods, name);
  return is_used_by_researcher(*method);
}
