#pragma once
#include_next <unistd.h>

/* As on Linux, a program that asks for strict POSIX gets a getopt that stops at the first operand. */
#if defined _POSIX_C_SOURCE && !defined _GNU_SOURCE && !defined _GETOPT_H && !defined getopt
#pragma redefine_extname getopt __askee_posix_getopt
#endif
