// Calls BLAS and LAPACK from C: through CBLAS, through LAPACKE, and by a routine's Fortran name.
#include <cblas.h>
#include <complex.h>
#include <lapacke.h>
#include <stdio.h>

float complex cdotc_(int *, float complex *, int *, float complex *, int *);

int main(void) {
  double a[] = {2, 1, 1, 3}, x[] = {1, 2}, b[2];
  int pivots[2], one = 1;
  float complex z = 3 + 4 * I, w = 1 + I;
  cblas_dgemv(CblasRowMajor, CblasNoTrans, 2, 2, 1, a, 2, x, 1, 0, b, 1);
  printf("%g %g\n", b[0], b[1]);
  int info = LAPACKE_dgesv(LAPACK_ROW_MAJOR, 2, 1, a, 2, pivots, b, 1);
  printf("%d %g %g\n", info, b[0], b[1]);
  w = cdotc_(&one, &z, &one, &w, &one);
  printf("%g %g\n", crealf(w), cimagf(w));
}
