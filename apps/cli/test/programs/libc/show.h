// Each program of this folder must print the same as a task and natively, with glibc.
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Prints an expression, its value, and the error that it sets. */
#define SHOW(label, format, ...) \
  do { \
    errno = 0; \
    __auto_type value_ = (__VA_ARGS__); \
    int error_ = errno; \
    printf("%s = " format " %s\n", label, value_, error_ ? strerror(error_) : ""); \
  } while (0)
#define INT(...) SHOW(#__VA_ARGS__, "%lld", (long long)(__VA_ARGS__))
#define REAL(...) SHOW(#__VA_ARGS__, "%.13g", (double)(__VA_ARGS__))
#define TEXT(...) SHOW(#__VA_ARGS__, "[%s]", (const char *)(__VA_ARGS__))

#define COUNT(array) (int)(sizeof(array) / sizeof *(array))
#define EACH(name, ...) \
  for (const char *all_##name[] = {__VA_ARGS__, NULL}, **at_##name = all_##name, *name; (name = *at_##name); at_##name++)
