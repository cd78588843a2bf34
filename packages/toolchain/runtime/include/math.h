#pragma once
#include_next <math.h>

#undef math_errhandling
#define math_errhandling MATH_ERRNO

/* As on Linux, isinf gives -1 for negative infinity. */
#ifndef __cplusplus
#undef isinf
#define isinf(x) __builtin_isinf_sign(x)
#endif
