// Random number generators with the sequences that programs get on Linux.
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>

#define WEAK __attribute__((weak))

/**
 * The additive feedback generator of random(3), r[i] = r[i - lag] + r[i - degree], or a congruential one if `lag` is 0.
 * Its whole state is in the caller's buffer, so that programs can copy it.
 */
struct __attribute__((packed, may_alias)) generator {
  uint8_t degree, lag, oldest, lagged;
  uint32_t words[];
};

static uint32_t congruential(uint32_t value) { return value * 1103515245 + 12345; }

static int next(struct generator *state) {
  if (!state->lag) return state->words[0] = congruential(state->words[0]) & INT32_MAX;
  uint32_t sum = state->words[state->oldest] += state->words[state->lagged];
  state->oldest = state->oldest + 1 < state->degree ? state->oldest + 1 : 0;
  state->lagged = state->lagged + 1 < state->degree ? state->lagged + 1 : 0;
  return sum >> 1;
}

static void reseed(struct generator *state, unsigned seed) {
  int64_t value = (int32_t)(seed ? seed : 1);
  for (int i = 0; i < state->degree; i++) {
    state->words[i] = value;
    value = value * 16807 % INT32_MAX;
    if (value < 0) value += INT32_MAX;
  }
  state->oldest = state->lag;
  state->lagged = 0;
  for (int i = 0; state->lag && i < 10 * state->degree; i++) next(state);
}

/** Makes the largest generator that fits into the buffer. */
static void *create(unsigned seed, void *buffer, size_t bytes) {
  if (bytes < 8) return errno = EINVAL, NULL;
  struct generator *state = buffer;
  state->degree = bytes >= 256 ? 63 : bytes >= 128 ? 31 : bytes >= 64 ? 15 : bytes >= 32 ? 7 : 1;
  state->lag = state->degree == 1 ? 0 : state->degree == 7 || state->degree == 31 ? 3 : 1;
  reseed(state, seed);
  return state;
}

static void *selected;

static void *current(void) {
  static uint32_t initial[32];
  return selected ? selected : (selected = create(1, initial, sizeof initial));
}

static char *select_generator(void *state) {
  if (!state) return NULL;
  char *previous = current();
  selected = state;
  return previous;
}

WEAK int rand(void) { return next(current()); }
WEAK long random(void) { return next(current()); }
WEAK void srand(unsigned seed) { reseed(current(), seed); }
WEAK void srandom(unsigned seed) { reseed(current(), seed); }
WEAK char *initstate(unsigned seed, char *buffer, size_t bytes) { return select_generator(create(seed, buffer, bytes)); }
WEAK char *setstate(char *buffer) { return select_generator(buffer); }

WEAK int random_r(struct random_data *data, int *result) { return *result = next((void *)data->state), 0; }
WEAK int srandom_r(unsigned seed, struct random_data *data) { return reseed((void *)data->state, seed), 0; }
WEAK int setstate_r(char *buffer, struct random_data *data) { return data->state = (int *)buffer, 0; }
WEAK int initstate_r(unsigned seed, char *buffer, size_t bytes, struct random_data *data) {
  return (data->state = create(seed, buffer, bytes)) ? 0 : -1;
}

/** Concatenates 11, 10 and 10 bits from three steps of the C standard's sample generator. */
WEAK int rand_r(unsigned *seed) {
  unsigned bits = 0;
  for (int step = 0; step < 3; step++) bits = bits << 10 | ((*seed = congruential(*seed)) >> 16 & (step ? 0x3ff : 0x7ff));
  return bits;
}

WEAK int srand48_r(long seed, struct drand48_data *data) { return *data = (struct drand48_data){{0x330e, seed, seed >> 16}}, 0; }
WEAK int drand48_r(struct drand48_data *data, double *result) { return *result = erand48(data->__words), 0; }
WEAK int lrand48_r(struct drand48_data *data, long *result) { return *result = nrand48(data->__words), 0; }
WEAK int mrand48_r(struct drand48_data *data, long *result) { return *result = jrand48(data->__words), 0; }
