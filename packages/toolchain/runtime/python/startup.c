/* Runs this folder's Python code during NumPy's import. */

static const char PYTHON_SOURCE[] = {
#embed "numpy_names.py"
    ,
#embed "library_patches.py"
    , 0};

/* The globals of that code. They are NULL until NumPy is imported, and so are the objects below. */
static Object *python_globals;

/* Objects for which the module has no symbols. */
static Object *overflow_error, *none, *empty_tuple, *file_key, *callables;
static Type *array_type, *int_type, *bool_type, *str_type, *tuple_type, *list_type, *narrow_scalar_type, *float64_type;

static void *python_global(const char *name) { return PyDict_GetItemString(python_globals, name); }

/* NumPy calls this once it has defined its type names, and before it uses them. */
WRAP(Object *, array_set_typeDict, Object *self, Object *args) {
  enum { FILE_INPUT = 257 };
  if (python_globals) return __real_array_set_typeDict(self, args);
  descr(INT)->scalar_type->name = "numpy.int32";
  descr(UINT)->scalar_type->name = "numpy.uint32";
  descr(LONG)->scalar_type->name = "numpy.long";
  descr(ULONG)->scalar_type->name = "numpy.ulong";
  python_globals = PyDict_New();
  if (!python_globals || !PyRun_StringFlags(PYTHON_SOURCE, FILE_INPUT, python_globals, python_globals, NULL)) return NULL;
  void *variables[] = {&overflow_error, &none,     &empty_tuple, &file_key,  &callables,          &array_type,  &int_type,
                       &bool_type,      &str_type, &tuple_type,  &list_type, &narrow_scalar_type, &float64_type};
  Object *values = python_global("OBJECTS_FOR_C");
  for (int i = 0; i < PyTuple_Size(values); i++) *(Object **)variables[i] = PyTuple_GetItem(values, i);
  return __real_array_set_typeDict(self, args);
}

/* The last step of NumPy's import. */
WRAP(Object *, _reload_guard, Object *self, Object *args) {
  return PyObject_CallNoArgs(python_global("finish_import")) ? __real__reload_guard(self, args) : NULL;
}
