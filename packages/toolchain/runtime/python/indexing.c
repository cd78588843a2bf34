/* Indexes with arrays of int64. NumPy has its fast paths only for intp, and ignores errors in its buffered casts. */

/* npy_index_info */
typedef struct {
  Array *array;
  int value, kind;
} IndexPart;

/* Converts the arrays of an index to the narrow type before NumPy uses them. */
WRAP(int, prepare_index_noarray, int rank, int *shape, Object *index, IndexPart *parts, int *count, int *result_rank,
     int *fancy_rank, int allows_bool, int is_flat) {
  enum { FANCY = 16 };
  int kinds = __real_prepare_index_noarray(rank, shape, index, parts, count, result_rank, fancy_rank, allows_bool, is_flat);
  if (kinds < 0 || !(kinds & FANCY)) return kinds;
  for (int i = 0; i < *count; i++) {
    if (parts[i].kind != FANCY || parts[i].array->descr->number != INT64) continue;
    Object *narrow = __real_PyArray_FromArray(parts[i].array, descr(LONG), FORCE_CAST | BASE_CLASS);
    if (!narrow) {
      for (int part = 0; part < *count; part++) release(parts[part].array);
      return -1;
    }
    release(parts[i].array);
    parts[i].array = (Array *)narrow;
  }
  return kinds;
}

/* Whether it is a plain, contiguous vector of numbers in the native byte order. */
INLINE int is_number_vector(Object *object) {
  enum { C_CONTIGUOUS = 1, LAST_NUMBER = 16 };
  Array *array = (Array *)object;
  if (object->type != array_type || array->rank != 1) return 0;
  return array->flags & C_CONTIGUOUS && array->descr->number <= LAST_NUMBER && array->descr->byte_order != '>';
}

/* Copies the items at `positions`. Returns 0 if one of those is out of range. */
INLINE int gather(Array *from, Array *positions, char *to, size_t size) {
  const char *items = from->data, *next = positions->data;
  int64_t length = from->shape[0], position;
  for (char *end = to + positions->shape[0] * size; to < end; to += size, next += sizeof position) {
    __builtin_memcpy(&position, next, sizeof position);
    position += length & position >> 63;
    if ((uint64_t)position >= (uint64_t)length) return 0;
    __builtin_memcpy(to, items + (size_t)position * size, size);
  }
  return 1;
}

/* The most common case, `vector[positions]`, needs no narrow copy of the positions. */
WRAP(Object *, array_subscript, Object *self, Object *index) {
  Array *from = (Array *)self, *positions = (Array *)index;
  if (!is_number_vector(index) || positions->descr->number != INT64 || !is_number_vector(self))
    return __real_array_subscript(self, index);
  int size = from->descr->size;
  if (size != 4 && size != 8) return __real_array_subscript(self, index);
  Array *result = PyArray_NewFromDescr(array_type, (Descr *)retain(from->descr), 1, positions->shape, NULL, NULL, 0, NULL);
  if (!result) return NULL;
  if (size == 8 ? gather(from, positions, result->data, 8) : gather(from, positions, result->data, 4)) return &result->head;
  /* NumPy raises the error. */
  release(result);
  return __real_array_subscript(self, index);
}
