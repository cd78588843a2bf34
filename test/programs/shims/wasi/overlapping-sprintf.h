/*
 * Prodigal appends with sprintf(text, "%s...", text). That is undefined behavior: glibc appends, but wasi-libc
 * drops the old text. Formatting into a temporary buffer gives glibc's result.
 */
#pragma once
#include <stdio.h>
#include <string.h>

#define sprintf(text, ...) \
  ({ \
    char formatted[4096]; \
    int length = snprintf(formatted, sizeof formatted, __VA_ARGS__); \
    strcpy(text, formatted); \
    length; \
  })
