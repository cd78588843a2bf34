#pragma once
#include_next <math.h>

/* As on Linux, isinf gives -1 for negative infinity. */
#ifndef __cplusplus
#undef isinf
#define isinf(x) __builtin_isinf_sign(x)
#endif
