/* Gives np.random.RandomState, which computes with C's long, the draws of a 64-bit computer. */

#define RANDOM_STATE_METHOD(name) WRAP(Object *, __pyx_pw_5numpy_6random_6mtrand_11RandomState_##name, VECTORCALL)
#define CALL_RANDOM_STATE(name) __real___pyx_pw_5numpy_6random_6mtrand_11RandomState_##name(FORWARDED)

/* Its default dtype is the name "long". */
RANDOM_STATE_METHOD(31randint) {
  needs_wide_long++;
  Object *result = CALL_RANDOM_STATE(31randint);
  needs_wide_long--;
  return result;
}

#define WIDE_DRAWS(name)                                                                                \
  RANDOM_STATE_METHOD(name) {                                                                           \
    Object *result = CALL_RANDOM_STATE(name);                                                           \
    if (result && PyErr_Occurred()) release(result), result = NULL;                                     \
    return result && author_of(_PyEval_GetFrame()) == RESEARCHER ? widen_result(result, 0) : result;    \
  }
WIDE_DRAWS(35choice)
WIDE_DRAWS(87binomial)
WIDE_DRAWS(103multinomial)
WIDE_DRAWS(109permutation)

/* The other discrete distributions are drawn as int64, and passed through this function. */
WRAP(Object *, __pyx_f_5numpy_6random_6mtrand_int64_to_long, Object *draws) { return PyErr_Occurred() ? NULL : retain(draws); }

/* bitgen_t */
typedef struct {
  void *state;
  uint64_t (*next_uint64)(void *);
  void *next_uint32;
  double (*next_double)(void *);
} BitGenerator;

static int raise_large_draw(void) {
  return raise_overflow("RandomState needs more than 32 bits for this draw, which a task lacks. Use np.random.default_rng()");
}

WRAP(int32_t, npy_legacy_random_poisson, BitGenerator *generator, double mean) {
  /* That is ten standard deviations below the limit. */
  return mean > 2147e6 ? raise_large_draw() : __real_npy_legacy_random_poisson(generator, mean);
}

/* It squares a draw's distance from the mode, which overflows beyond 46340. That is 8.5 standard deviations at this variance. */
WRAP(int32_t, legacy_random_binomial_btpe, BitGenerator *generator, int32_t trials, double p, void *state) {
  if (trials * p * (1 - p) > 3e7) return raise_large_draw();
  int32_t draw = __real_legacy_random_binomial_btpe(generator, trials, p, state);
  return __builtin_fabs(draw - trials * p) > 46338 ? raise_large_draw() : draw;
}

WRAP(int64_t, legacy_random_hypergeometric, BitGenerator *generator, int64_t good, int64_t bad, int64_t sample) {
  return fits_narrow(good + bad + 2) ? __real_legacy_random_hypergeometric(generator, good, bad, sample) : raise_large_draw();
}

WRAP(int64_t, legacy_logseries, BitGenerator *generator, double p) {
  int64_t draw = __real_legacy_logseries(generator, p);
  return draw == INT32_MAX ? raise_large_draw() : draw;
}

WRAP(int64_t, npy_legacy_random_positive_int, BitGenerator *generator) { return generator->next_uint64(generator->state) >> 1; }

/* By inversion, unless success is likely. */
WRAP(int64_t, legacy_random_geometric, BitGenerator *generator, double p) {
  if (p >= 1 / 3.) return __real_legacy_random_geometric(generator, p);
  return real_to_int64(__builtin_ceil(log1p(-generator->next_double(generator->state)) / log(1 - p)));
}

/* Rejection sampling (L. Devroye, Non-Uniform Random Variate Generation, X.6.1). The original also rejects draws beyond 32 bits. */
WRAP(int64_t, legacy_random_zipf, BitGenerator *generator, double exponent) {
  double tail = exponent - 1, bound = pow(2, tail);
  for (;;) {
    double candidate = __builtin_floor(pow(1 - generator->next_double(generator->state), -1 / tail));
    double chance = generator->next_double(generator->state), ratio = pow(1 + 1 / candidate, tail);
    if (candidate >= 1 && candidate <= 0x1p63 && chance * candidate * (ratio - 1) / (bound - 1) <= ratio / bound) return candidate;
  }
}
