#pragma once
#include_next <stdio.h>

/* As on Linux. Programs read lines into buffers of this size. */
#undef BUFSIZ
#define BUFSIZ 8192
