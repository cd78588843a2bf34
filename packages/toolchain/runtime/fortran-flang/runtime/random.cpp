// RANDOM_NUMBER with SplitMix64. flang's own generator repeats after 2^31 values, and would give every task the same ones.
#include "flang/Runtime/random.h"
#include "flang/Runtime/descriptor.h"
#include "terminator.h"
#include <unistd.h>

using namespace Fortran::runtime;

static uint64_t state;
static bool isSeeded;

static uint64_t mix(uint64_t x) {
  x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
  x = (x ^ x >> 27) * 0x94d049bb133111eb;
  return x ^ x >> 31;
}

static uint64_t next() {
  if (!isSeeded) RTNAME(RandomSeedDefaultPut)();
  return mix(state += 0x9e3779b97f4a7c15);
}

static bool isPresent(const Descriptor *argument) { return argument && argument->raw().base_addr; }

static void store(const Descriptor &array, size_t index, int64_t value) {
  memcpy(array.ZeroBasedIndexedElement<char>(index), &value, array.ElementBytes());
}

extern "C" {
void RTNAME(RandomSeedDefaultPut)() {
  getentropy(&state, sizeof state);
  isSeeded = true;
}

void RTNAME(RandomInit)(bool isRepeatable, bool) {
  RTNAME(RandomSeedDefaultPut)();
  if (isRepeatable) state = 0;
}

void RTNAME(RandomNumber)(const Descriptor &harvest, const char *source, int line) {
  SubscriptValue at[maxRank];
  harvest.GetLowerBounds(at);
  for (size_t left = harvest.Elements(); left > 0; left--, harvest.IncrementSubscripts(at)) {
    if (harvest.ElementBytes() == 4) *harvest.Element<float>(at) = (next() >> 40) * 0x1p-24f;
    else if (harvest.ElementBytes() == 8) *harvest.Element<double>(at) = (next() >> 11) * 0x1p-53;
    else Terminator{source, line}.Crash("RANDOM_NUMBER supports only REAL(4) and REAL(8)");
  }
}

// The first two integers of a seed are the state. Any others are mixed into it, and change nothing if they are zero.
void RTNAME(RandomSeed)(const Descriptor *size, const Descriptor *put, const Descriptor *get, const char *, int) {
  if (isPresent(size)) store(*size, 0, 2);
  else if (isPresent(get)) {
    if (!isSeeded) RTNAME(RandomSeedDefaultPut)();
    for (size_t i = 0; i < get->Elements(); i++) store(*get, i, i < 2 ? int32_t(state >> 32 * i) : 0);
  } else if (isPresent(put)) {
    state = 0;
    for (size_t i = 0; i < put->Elements(); i++) {
      uint64_t word = *put->ZeroBasedIndexedElement<uint32_t>(i);
      state += i < 2 ? word << 32 * i : mix(mix(word) * i);
    }
    isSeeded = true;
  } else RTNAME(RandomSeedDefaultPut)();
}

void RTNAME(RandomSeedSize)(const Descriptor *size, const char *, int) { RTNAME(RandomSeed)(size, 0, 0, 0, 0); }
void RTNAME(RandomSeedPut)(const Descriptor *put, const char *, int) { RTNAME(RandomSeed)(0, put, 0, 0, 0); }
void RTNAME(RandomSeedGet)(const Descriptor *get, const char *, int) { RTNAME(RandomSeed)(0, 0, get, 0, 0); }
}
