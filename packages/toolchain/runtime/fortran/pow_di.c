// A real to an integer power. libf2c inverts the base of a negative power first, which multiplies its rounding error.
double pow_di(double *base, long *exponent) { return __builtin_powi(*base, *exponent); }
