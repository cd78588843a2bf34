// Prints a checksum of each SSE intrinsic's results for the same pseudo-random operands.
#include <smmintrin.h>
#include <stdio.h>
#include <stdlib.h>

static __m128i a, b, c;
static __m128 p, q;
static __m128d r, s;

static void draw(int round) {
  srand(round + 1);
  a = _mm_set_epi32(0, 0, 0, 0), b = c = a;
  for (int i = 0; i < 16; i++) {
    ((char *)&a)[i] = rand();
    ((char *)&b)[i] = round % 4 ? rand() : ((char *)&a)[i];
    ((char *)&c)[i] = rand();
  }
  for (int i = 0; i < 4; i++) p[i] = rand() % 9 - 4.5f, q[i] = rand() % 2 ? p[i] : (rand() - 1e9f) * 3.3f;
  for (int i = 0; i < 2; i++) r[i] = rand() % 9 - 4.5, s[i] = rand() % 2 ? r[i] : (rand() - 1e9) / 7;
}

#define SHOW(name, ...) { \
    unsigned sum = 0; \
    for (int round = 0; round < 32; round++) { \
      draw(round); \
      __auto_type result = _mm_##name(__VA_ARGS__); \
      sum = add(sum, &result, sizeof result); \
    } \
    printf(#name " %x\n", sum); \
  }
#define NARROW(name) SHOW(name##8, a, b) SHOW(name##16, a, b)
#define INTEGERS(name) NARROW(name) SHOW(name##32, a, b)
#define PACKED(name) SHOW(name##_ps, p, q) SHOW(name##_pd, r, s)
#define FLOATS(name) PACKED(name) SHOW(name##_ss, p, q) SHOW(name##_sd, r, s)

static unsigned add(unsigned sum, const void *bytes, int count) {
  while (count--) sum = sum * 31 + ((const unsigned char *)bytes)[count];
  return sum;
}

int main(void) {
  FLOATS(add) FLOATS(sub) FLOATS(mul) FLOATS(div) FLOATS(min) FLOATS(max) SHOW(move_ss, p, q)
  FLOATS(cmpeq) FLOATS(cmpneq) FLOATS(cmplt) FLOATS(cmple) FLOATS(cmpgt) FLOATS(cmpge)
  PACKED(and) PACKED(andnot) PACKED(hadd) PACKED(unpacklo) PACKED(unpackhi)
  INTEGERS(add_epi) INTEGERS(sub_epi) INTEGERS(cmpeq_epi) INTEGERS(cmpgt_epi) INTEGERS(cmplt_epi)
  INTEGERS(min_epi) INTEGERS(max_epi) INTEGERS(min_epu) INTEGERS(max_epu) INTEGERS(unpacklo_epi) INTEGERS(unpackhi_epi)
  NARROW(adds_epi) NARROW(subs_epi) NARROW(adds_epu) NARROW(subs_epu) NARROW(avg_epu)
  SHOW(mullo_epi16, a, b) SHOW(mullo_epi32, a, b) SHOW(madd_epi16, a, b) SHOW(mul_epu32, a, b) SHOW(shuffle_epi8, a, b)
  SHOW(mulhi_epi16, a, b) SHOW(mulhi_epu16, a, b) SHOW(sad_epu8, a, b)
  SHOW(packs_epi16, a, b) SHOW(packus_epi16, a, b) SHOW(packs_epi32, a, b) SHOW(packus_epi32, a, b)
  SHOW(slli_epi16, a, round) SHOW(srli_epi16, a, round) SHOW(srai_epi16, a, round) SHOW(srli_epi64, a, round * 3)
  SHOW(slli_si128, a, 3) SHOW(srli_si128, a, 15) SHOW(srli_si128, a, 20) SHOW(alignr_epi8, a, b, 5)
  SHOW(shuffle_epi32, a, 0x1e) SHOW(shufflelo_epi16, a, 0x93) SHOW(shufflehi_epi16, a, 0x93)
  SHOW(shuffle_ps, p, q, _MM_SHUFFLE(0, 3, 2, 1)) SHOW(shuffle_pd, r, s, 1) SHOW(movehl_ps, p, q) SHOW(movelh_ps, p, q)
  SHOW(blendv_epi8, a, b, c) SHOW(blendv_ps, p, q, q) SHOW(movemask_epi8, a) SHOW(movemask_ps, q) SHOW(testz_si128, a, b)
  SHOW(cvttps_epi32, q) SHOW(cvtps_epi32, p) SHOW(cvtepi32_ps, a) SHOW(cvtps_pd, q) SHOW(cvtpd_ps, s) SHOW(cvtepi8_epi16, a)
  SHOW(extract_epi16, a, 7) SHOW(extract_epi8, a, 9) SHOW(insert_epi16, a, round, 2) SHOW(abs_epi8, a) SHOW(floor_ps, p)
  SHOW(set_epi16, 1, 2, 3, 4, 5, 6, 7, round) SHOW(set_ps, 1, 2, 3, round) SHOW(loadl_epi64, &a)
}
