// The only call of BLAS omits the hidden length of its string, as most C programs do.
#include <stdio.h>

void dgemv_(char *, int *, int *, double *, double *, int *, double *, int *, double *, double *, int *);

int main(void) {
  int size = 2, step = 1;
  double a[] = {2, 1, 0, 3}, x[] = {1, 2}, y[2], one = 1, zero = 0;
  dgemv_("T", &size, &size, &one, a, &size, x, &step, &zero, y, &step);
  printf("%g %g\n", y[0], y[1]);
}
