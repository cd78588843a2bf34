/*
 * Gives the default Python runtime the integers of a 64-bit computer: docs/internals/execution.md, "Integers in Python".
 *
 * The object is linked into the finished module. Each WRAP replaces the function of that name, which remains callable as
 * __real_NAME. An array or scalar of C's long, which is also np.intp, is called narrow: it has 32 bits here and 64 natively.
 *
 * The parts form one translation unit, and each uses only those above it.
 */
#include "runtime.h"

#include "startup.c"
#include "narrow.c"
#include "callers.c"
#include "default-type.c"
#include "type-names.c"
#include "casting-rules.c"
#include "cast-loops.c"
#include "indexing.c"
#include "checked-loops.c"
#include "retry.c"
#include "scalars.c"
#include "results.c"
#include "random.c"
#include "libraries.c"
#include "maxsize.c"
