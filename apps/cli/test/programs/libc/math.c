#include "show.h"
#include <complex.h>
#include <math.h>

/** NaN has no sign in a task. */
static double unsigned_nan(double x) { return isnan(x) ? NAN : x; }
static void show(const char *call, double x, double y, double result) {
  const char *error = errno ? strerror(errno) : "";
  printf("%s of %g, %g = %.12g %s\n", call, x, y, unsigned_nan(result), error);
}
#define CALL(call) (errno = 0, show(#call, x, y, call))

int main(void) {
  volatile double values[] = {0, -0.0, 0.5, 1, -1, 2.5, -3.5, 1000, -1000, INFINITY, NAN};
  for (int i = 0; i < COUNT(values); i++) {
    double x = values[i], y = 0;
    CALL(sqrt(x)), CALL(cbrt(x)), CALL(exp(x)), CALL(exp2(x)), CALL(expm1(x));
    CALL(log(x)), CALL(log2(x)), CALL(log10(x)), CALL(log1p(x));
    CALL(sin(x)), CALL(cos(x)), CALL(tan(x)), CALL(asin(x)), CALL(acos(x)), CALL(atan(x));
    CALL(sinh(x)), CALL(cosh(x)), CALL(tanh(x)), CALL(asinh(x)), CALL(acosh(x)), CALL(atanh(x));
    CALL(erf(x)), CALL(erfc(x)), CALL(lgamma(x)), CALL(tgamma(x)), CALL(j0(x)), CALL(y1(x));
    CALL(round(x)), CALL(rint(x)), CALL(trunc(x)), CALL(logb(x)), CALL(cimag(csqrt(x)));
    CALL(expf(x)), CALL(logf(x)), CALL(sinf(x)), CALL(powl(fabs(x), 0.3L)), CALL(isinf(-x));
    CALL(exp10(x)), CALL(y0(x)), CALL(yn(2, x)), CALL(ldexp(x, 2000)), CALL(ldexp(x, -2000)), CALL(sqrtf(x)), CALL(powf(x, 64));
    CALL(sqrtl(x)), CALL(logl(fabs(x) - 1) > 0), CALL(acosl(x)), CALL(sinl(x)), CALL(fmod(1, x)), CALL(pow(x, 400));
    for (int j = 2; j < COUNT(values); j++) {
      y = values[j];
      CALL(pow(x, y)), CALL(fmod(y, x)), CALL(atan2(x, y)), CALL(hypot(x, y)), CALL(fmax(x, y)), CALL(remainder(y, x));
    }
  }
}
