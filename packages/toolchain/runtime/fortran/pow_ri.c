// As pow_di.c, in single precision like gfortran.
double pow_ri(float *base, long *exponent) { return __builtin_powif(*base, *exponent); }
