// Fortran's STOP statement. As with gfortran, a number is the exit code. libf2c's own version always exits with 0.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int s_stop(const char *text, long length) {
  if (length > 0) fprintf(stderr, "STOP %.*s\n", (int)length, text);
  exit(length > 0 && strspn(text, "0123456789") == length ? atoi(text) : 0);
}
