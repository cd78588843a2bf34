/*
 * SSE to SSE4.1 on WebAssembly vectors: the intrinsics with exact equivalents. The compiler reports any other as undeclared.
 * Results equal those on x86, except that flushing denormals to zero cannot be enabled, and NaN has one bit pattern.
 */
#pragma once
#include <mm_malloc.h>
#include <stdlib.h>
#include <wasm_simd128.h>

typedef float __m128 __attribute__((__vector_size__(16), __aligned__(16), __may_alias__));
typedef double __m128d __attribute__((__vector_size__(16), __aligned__(16), __may_alias__));
typedef long long __m128i __attribute__((__vector_size__(16), __aligned__(16), __may_alias__));

#define __SSE_INLINE static __inline__ __attribute__((__always_inline__))
/* Defines _mm_NAME on vectors of one type. Its expression sees the operands as `a` and `b` of type v128_t. */
#define __SSE_1(type, name, value) \
  __SSE_INLINE type _mm_##name(type x) { v128_t a = (v128_t)x; return (type)(value); }
#define __SSE_2(type, name, value) \
  __SSE_INLINE type _mm_##name(type x, type y) { v128_t a = (v128_t)x, b = (v128_t)y; return (type)(value); }
#define __SSE_INT(name, operation) __SSE_2(__m128i, name, wasm_##operation(a, b))
#define __SSE_CONVERT(to, name, from, value) \
  __SSE_INLINE to _mm_##name(from x) { v128_t a = (v128_t)x; return (to)(value); }

/* Floating point: each operation has a packed and a scalar form. */
#define __SSE_FLOAT(type, packed, scalar, name, value) \
  __SSE_2(type, name##_##packed, value) \
  __SSE_INLINE type _mm_##name##_##scalar(type x, type y) { x[0] = _mm_##name##_##packed(x, y)[0]; return x; }
#define __SSE_FLOATS(type, number, p, s, shape, lanes) \
  __SSE_FLOAT(type, p, s, add, wasm_##shape##_add(a, b)) \
  __SSE_FLOAT(type, p, s, sub, wasm_##shape##_sub(a, b)) \
  __SSE_FLOAT(type, p, s, mul, wasm_##shape##_mul(a, b)) \
  __SSE_FLOAT(type, p, s, div, wasm_##shape##_div(a, b)) \
  __SSE_FLOAT(type, p, s, min, wasm_##shape##_pmin(b, a)) \
  __SSE_FLOAT(type, p, s, max, wasm_##shape##_pmax(b, a)) \
  __SSE_FLOAT(type, p, s, cmpeq, wasm_##shape##_eq(a, b)) \
  __SSE_FLOAT(type, p, s, cmpneq, wasm_##shape##_ne(a, b)) \
  __SSE_FLOAT(type, p, s, cmplt, wasm_##shape##_lt(a, b)) \
  __SSE_FLOAT(type, p, s, cmple, wasm_##shape##_le(a, b)) \
  __SSE_FLOAT(type, p, s, cmpgt, wasm_##shape##_gt(a, b)) \
  __SSE_FLOAT(type, p, s, cmpge, wasm_##shape##_ge(a, b)) \
  __SSE_1(type, sqrt_##p, wasm_##shape##_sqrt(a)) \
  __SSE_1(type, floor_##p, wasm_##shape##_floor(a)) \
  __SSE_1(type, ceil_##p, wasm_##shape##_ceil(a)) \
  __SSE_INLINE type _mm_set1_##p(number value) { return (type)wasm_##shape##_splat(value); } \
  __SSE_INLINE type _mm_load1_##p(const number *from) { return _mm_set1_##p(*from); } \
  __SSE_INLINE type _mm_set_##s(number value) { type x = {0}; x[0] = value; return x; } \
  __SSE_INLINE type _mm_load_##s(const number *from) { return _mm_set_##s(*from); } \
  __SSE_INLINE void _mm_store_##s(number *to, type x) { *to = x[0]; } \
  __SSE_INLINE type _mm_move_##s(type x, type y) { x[0] = y[0]; return x; } \
  __SSE_INLINE int _mm_movemask_##p(type x) { return wasm_i##lanes##_bitmask((v128_t)x); } \
  __SSE_INLINE type _mm_blendv_##p(type x, type y, type mask) { \
    return (type)wasm_v128_bitselect((v128_t)y, (v128_t)x, wasm_i##lanes##_lt((v128_t)mask, wasm_i32x4_splat(0))); \
  }
__SSE_FLOATS(__m128, float, ps, ss, f32x4, 32x4)
__SSE_FLOATS(__m128d, double, pd, sd, f64x2, 64x2)

/* Bits and memory, for all three types. */
#define __SSE_BITS(type, suffix, item) \
  __SSE_2(type, and_##suffix, wasm_v128_and(a, b)) \
  __SSE_2(type, or_##suffix, wasm_v128_or(a, b)) \
  __SSE_2(type, xor_##suffix, wasm_v128_xor(a, b)) \
  __SSE_2(type, andnot_##suffix, wasm_v128_andnot(b, a)) \
  __SSE_INLINE type _mm_setzero_##suffix(void) { return (type)wasm_i32x4_splat(0); } \
  __SSE_INLINE type _mm_load_##suffix(const item *from) { return (type)wasm_v128_load(from); } \
  __SSE_INLINE type _mm_loadu_##suffix(const item *from) { return (type)wasm_v128_load(from); } \
  __SSE_INLINE void _mm_store_##suffix(item *to, type x) { wasm_v128_store(to, (v128_t)x); } \
  __SSE_INLINE void _mm_storeu_##suffix(item *to, type x) { wasm_v128_store(to, (v128_t)x); } \
  __SSE_INLINE void _mm_stream_##suffix(item *to, type x) { wasm_v128_store(to, (v128_t)x); }
__SSE_BITS(__m128, ps, float)
__SSE_BITS(__m128d, pd, double)
__SSE_BITS(__m128i, si128, void)
#define _mm_lddqu_si128 _mm_loadu_si128
#define _mm_set_ps1 _mm_set1_ps
#define _mm_load_ps1 _mm_load1_ps
#define _mm_loadl_epi64(from) ((__m128i)wasm_v128_load64_zero(from))
#define _mm_storel_epi64(to, x) wasm_v128_store64_lane(to, (v128_t)(x), 0)

/* Integers. A shift by the lane's width or more gives zero, or the sign. */
#define __SSE_INTEGERS(bits, lanes, number) \
  __SSE_INT(add_epi##bits, i##lanes##_add) \
  __SSE_INT(sub_epi##bits, i##lanes##_sub) \
  __SSE_INT(cmpeq_epi##bits, i##lanes##_eq) \
  __SSE_INT(cmpgt_epi##bits, i##lanes##_gt) \
  __SSE_INT(cmplt_epi##bits, i##lanes##_lt) \
  __SSE_1(__m128i, abs_epi##bits, wasm_i##lanes##_abs(a)) \
  __SSE_INLINE __m128i _mm_set1_epi##bits(number value) { return (__m128i)wasm_i##lanes##_splat(value); } \
  __SSE_INLINE __m128i _mm_slli_epi##bits(__m128i x, unsigned count) { \
    return count < bits ? (__m128i)wasm_i##lanes##_shl((v128_t)x, count) : _mm_setzero_si128(); \
  } \
  __SSE_INLINE __m128i _mm_srli_epi##bits(__m128i x, unsigned count) { \
    return count < bits ? (__m128i)wasm_u##lanes##_shr((v128_t)x, count) : _mm_setzero_si128(); \
  } \
  __SSE_INLINE __m128i _mm_srai_epi##bits(__m128i x, unsigned count) { \
    return (__m128i)wasm_i##lanes##_shr((v128_t)x, count < bits ? count : bits - 1); \
  }
#define __SSE_EXTREMES(bits, lanes) \
  __SSE_INT(min_epi##bits, i##lanes##_min) \
  __SSE_INT(max_epi##bits, i##lanes##_max) \
  __SSE_INT(min_epu##bits, u##lanes##_min) \
  __SSE_INT(max_epu##bits, u##lanes##_max)
#define __SSE_SATURATING(bits, lanes) \
  __SSE_INT(adds_epi##bits, i##lanes##_add_sat) \
  __SSE_INT(subs_epi##bits, i##lanes##_sub_sat) \
  __SSE_INT(adds_epu##bits, u##lanes##_add_sat) \
  __SSE_INT(subs_epu##bits, u##lanes##_sub_sat) \
  __SSE_INT(avg_epu##bits, u##lanes##_avgr)
__SSE_INTEGERS(8, 8x16, char) __SSE_EXTREMES(8, 8x16) __SSE_SATURATING(8, 8x16)
__SSE_INTEGERS(16, 16x8, short) __SSE_EXTREMES(16, 16x8) __SSE_SATURATING(16, 16x8)
__SSE_INTEGERS(32, 32x4, int) __SSE_EXTREMES(32, 32x4)
__SSE_INTEGERS(64, 64x2, long long)
#define _mm_set1_epi64x _mm_set1_epi64
__SSE_INT(mullo_epi16, i16x8_mul)
__SSE_INT(mullo_epi32, i32x4_mul)
__SSE_INT(madd_epi16, i32x4_dot_i16x8)
__SSE_INT(packs_epi16, i8x16_narrow_i16x8)
__SSE_INT(packus_epi16, u8x16_narrow_i16x8)
__SSE_INT(packs_epi32, i16x8_narrow_i32x4)
__SSE_INT(packus_epi32, u16x8_narrow_i32x4)
__SSE_2(__m128i, mul_epu32, wasm_i64x2_mul(a & wasm_i64x2_splat(0xffffffff), b & wasm_i64x2_splat(0xffffffff)))
#define __SSE_HIGH_PRODUCTS(sign) \
  wasm_i16x8_shuffle(wasm_##sign##32x4_extmul_low_##sign##16x8(a, b), wasm_##sign##32x4_extmul_high_##sign##16x8(a, b), 1, 3, 5, 7, 9, 11, 13, 15)
__SSE_2(__m128i, mulhi_epi16, __SSE_HIGH_PRODUCTS(i))
__SSE_2(__m128i, mulhi_epu16, __SSE_HIGH_PRODUCTS(u))
__SSE_INLINE __m128i _mm_sad_epu8(__m128i x, __m128i y) {
  v128_t distances = (v128_t)(_mm_subs_epu8(x, y) | _mm_subs_epu8(y, x));
  v128_t sums = wasm_u32x4_extadd_pairwise_u16x8(wasm_u16x8_extadd_pairwise_u8x16(distances));
  return (__m128i)wasm_u64x2_shr(wasm_i32x4_add(sums, wasm_i64x2_shl(sums, 32)), 32);
}
__SSE_2(__m128i, shuffle_epi8, wasm_i8x16_swizzle(a, b & wasm_u8x16_splat(0x8f)))
__SSE_CONVERT(int, movemask_epi8, __m128i, wasm_i8x16_bitmask(a))
__SSE_INLINE int _mm_testz_si128(__m128i x, __m128i y) { return !wasm_v128_any_true((v128_t)(x & y)); }
__SSE_INLINE __m128i _mm_blendv_epi8(__m128i x, __m128i y, __m128i mask) {
  return (__m128i)wasm_v128_bitselect((v128_t)y, (v128_t)x, wasm_i8x16_shr((v128_t)mask, 7));
}

/* Conversions. A float outside the range of int gives INT_MIN. */
__SSE_CONVERT(__m128i, castps_si128, __m128, a)
__SSE_CONVERT(__m128i, castpd_si128, __m128d, a)
__SSE_CONVERT(__m128, castsi128_ps, __m128i, a)
__SSE_CONVERT(__m128, castpd_ps, __m128d, a)
__SSE_CONVERT(__m128d, castsi128_pd, __m128i, a)
__SSE_CONVERT(__m128d, castps_pd, __m128, a)
__SSE_CONVERT(__m128, cvtepi32_ps, __m128i, wasm_f32x4_convert_i32x4(a))
__SSE_CONVERT(__m128d, cvtepi32_pd, __m128i, wasm_f64x2_convert_low_i32x4(a))
__SSE_CONVERT(__m128d, cvtps_pd, __m128, wasm_f64x2_promote_low_f32x4(a))
__SSE_CONVERT(__m128, cvtpd_ps, __m128d, wasm_f32x4_demote_f64x2_zero(a))
__SSE_CONVERT(__m128i, cvttps_epi32, __m128,
  wasm_v128_bitselect(wasm_i32x4_trunc_sat_f32x4(a), wasm_u32x4_splat(1u << 31), wasm_f32x4_lt(a, wasm_f32x4_splat(2147483648.f))))
__SSE_CONVERT(__m128i, cvtps_epi32, __m128, _mm_cvttps_epi32((__m128)wasm_f32x4_nearest(a)))
__SSE_CONVERT(float, cvtss_f32, __m128, wasm_f32x4_extract_lane(a, 0))
__SSE_CONVERT(double, cvtsd_f64, __m128d, wasm_f64x2_extract_lane(a, 0))
__SSE_CONVERT(int, cvtsi128_si32, __m128i, wasm_i32x4_extract_lane(a, 0))
__SSE_CONVERT(long long, cvtsi128_si64, __m128i, wasm_i64x2_extract_lane(a, 0))
__SSE_1(__m128i, cvtepi8_epi16, wasm_i16x8_extend_low_i8x16(a))
__SSE_1(__m128i, cvtepu8_epi16, wasm_u16x8_extend_low_u8x16(a))
__SSE_1(__m128i, cvtepi16_epi32, wasm_i32x4_extend_low_i16x8(a))
__SSE_1(__m128i, cvtepu16_epi32, wasm_u32x4_extend_low_u16x8(a))
#define _mm_cvtsi32_si128(value) _mm_setr_epi32(value, 0, 0, 0)
#define _mm_cvtsi64_si128(value) _mm_set_epi64x(0, value)

/* Lanes. The `set` forms list the highest lane first. */
#define _mm_setr_ps(...) ((__m128)wasm_f32x4_make(__VA_ARGS__))
#define _mm_setr_pd(...) ((__m128d)wasm_f64x2_make(__VA_ARGS__))
#define _mm_setr_epi8(...) ((__m128i)wasm_i8x16_make(__VA_ARGS__))
#define _mm_setr_epi16(...) ((__m128i)wasm_i16x8_make(__VA_ARGS__))
#define _mm_setr_epi32(...) ((__m128i)wasm_i32x4_make(__VA_ARGS__))
#define _mm_set_ps(d, c, b, a) _mm_setr_ps(a, b, c, d)
#define _mm_set_pd(b, a) _mm_setr_pd(a, b)
#define _mm_set_epi8(p, o, n, m, l, k, j, i, h, g, f, e, d, c, b, a) _mm_setr_epi8(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
#define _mm_set_epi16(h, g, f, e, d, c, b, a) _mm_setr_epi16(a, b, c, d, e, f, g, h)
#define _mm_set_epi32(d, c, b, a) _mm_setr_epi32(a, b, c, d)
#define _mm_set_epi64x(b, a) ((__m128i)wasm_i64x2_make(a, b))
#define _mm_extract_epi8(x, lane) ((int)wasm_u8x16_extract_lane((v128_t)(x), (lane) & 15))
#define _mm_extract_epi16(x, lane) ((int)wasm_u16x8_extract_lane((v128_t)(x), (lane) & 7))
#define _mm_extract_epi32(x, lane) wasm_i32x4_extract_lane((v128_t)(x), (lane) & 3)
#define _mm_extract_epi64(x, lane) wasm_i64x2_extract_lane((v128_t)(x), (lane) & 1)
#define _mm_insert_epi8(x, value, lane) ((__m128i)wasm_i8x16_replace_lane((v128_t)(x), (lane) & 15, value))
#define _mm_insert_epi16(x, value, lane) ((__m128i)wasm_i16x8_replace_lane((v128_t)(x), (lane) & 7, value))
#define _mm_insert_epi32(x, value, lane) ((__m128i)wasm_i32x4_replace_lane((v128_t)(x), (lane) & 3, value))

/* Shuffles. */
#define _MM_SHUFFLE(d, c, b, a) ((d) << 6 | (c) << 4 | (b) << 2 | (a))
#define _MM_SHUFFLE2(b, a) ((b) << 1 | (a))
#define __SSE_PICK(type, shape, x, y, ...) ((type)__builtin_shufflevector((__##shape)(x), (__##shape)(y), __VA_ARGS__))
#define __SSE_FOUR(order, low, high) low + ((order) & 3), low + ((order) >> 2 & 3), high + ((order) >> 4 & 3), high + ((order) >> 6 & 3)
#define _mm_shuffle_ps(x, y, order) __SSE_PICK(__m128, i32x4, x, y, __SSE_FOUR(order, 0, 4))
#define _mm_shuffle_pd(x, y, order) __SSE_PICK(__m128d, i64x2, x, y, (order) & 1, 2 + ((order) >> 1 & 1))
#define _mm_shuffle_epi32(x, order) __SSE_PICK(__m128i, i32x4, x, _mm_setzero_si128(), __SSE_FOUR(order, 0, 0))
#define _mm_shufflelo_epi16(x, order) __SSE_PICK(__m128i, i16x8, x, _mm_setzero_si128(), __SSE_FOUR(order, 0, 0), 4, 5, 6, 7)
#define _mm_shufflehi_epi16(x, order) __SSE_PICK(__m128i, i16x8, x, _mm_setzero_si128(), 0, 1, 2, 3, __SSE_FOUR(order, 4, 4))
/* The 16 bytes from byte `n` on, of `low` followed by `high`; n is at most 16. */
#define __SSE_WINDOW(low, high, n) __SSE_PICK(__m128i, i8x16, low, high, n, n + 1, n + 2, n + 3, n + 4, n + 5, n + 6, n + 7, \
  n + 8, n + 9, n + 10, n + 11, n + 12, n + 13, n + 14, n + 15)
#define _mm_srli_si128(x, bytes) __SSE_WINDOW(x, _mm_setzero_si128(), ((bytes) < 16 ? (bytes) : 16))
#define _mm_slli_si128(x, bytes) __SSE_WINDOW(_mm_setzero_si128(), x, ((bytes) < 16 ? 16 - (bytes) : 0))
#define _mm_alignr_epi8(high, low, bytes) __SSE_WINDOW(low, high, (bytes))
#define __SSE_UNPACK(type, suffix, shape, half, order) \
  __SSE_2(type, unpacklo_##suffix, __SSE_PICK(type, shape, a, b, order(0, 2 * half))) \
  __SSE_2(type, unpackhi_##suffix, __SSE_PICK(type, shape, a, b, order(half, 3 * half)))
#define __SSE_ZIP1(i, j) i, j
#define __SSE_ZIP2(i, j) i, j, i + 1, j + 1
#define __SSE_ZIP4(i, j) __SSE_ZIP2(i, j), __SSE_ZIP2(i + 2, j + 2)
#define __SSE_ZIP8(i, j) __SSE_ZIP4(i, j), __SSE_ZIP4(i + 4, j + 4)
__SSE_UNPACK(__m128i, epi8, i8x16, 8, __SSE_ZIP8)
__SSE_UNPACK(__m128i, epi16, i16x8, 4, __SSE_ZIP4)
__SSE_UNPACK(__m128i, epi32, i32x4, 2, __SSE_ZIP2)
__SSE_UNPACK(__m128i, epi64, i64x2, 1, __SSE_ZIP1)
__SSE_UNPACK(__m128, ps, i32x4, 2, __SSE_ZIP2)
__SSE_UNPACK(__m128d, pd, i64x2, 1, __SSE_ZIP1)
__SSE_2(__m128, movehl_ps, wasm_i64x2_shuffle(a, b, 3, 1))
__SSE_2(__m128, movelh_ps, wasm_i64x2_shuffle(a, b, 0, 2))
__SSE_2(__m128, hadd_ps, wasm_f32x4_add(wasm_i32x4_shuffle(a, b, 0, 2, 4, 6), wasm_i32x4_shuffle(a, b, 1, 3, 5, 7)))
__SSE_2(__m128d, hadd_pd, wasm_f64x2_add(wasm_i64x2_shuffle(a, b, 0, 2), wasm_i64x2_shuffle(a, b, 1, 3)))

/* Hints and modes without an equivalent. */
#define _mm_prefetch(address, hint) ((void)(address))
#define _mm_pause() ((void)0)
#define _mm_sfence() ((void)0)
#define _mm_mfence() ((void)0)
#define _MM_SET_FLUSH_ZERO_MODE(mode) ((void)0)
#define _MM_SET_DENORMALS_ZERO_MODE(mode) ((void)0)
#define _MM_FLUSH_ZERO_ON 0x8000
#define _MM_FLUSH_ZERO_OFF 0
#define _MM_FLUSH_ZERO_MASK 0x8000
#define _MM_DENORMALS_ZERO_ON 0x40
#define _MM_DENORMALS_ZERO_OFF 0
#define _MM_DENORMALS_ZERO_MASK 0x40
#define _MM_GET_FLUSH_ZERO_MODE() _MM_FLUSH_ZERO_OFF
#define _MM_GET_DENORMALS_ZERO_MODE() _MM_DENORMALS_ZERO_OFF
/* The control register keeps its initial value: all exceptions masked, rounding to nearest. */
#define _mm_getcsr() 0x1f80u
#define _mm_setcsr(value) ((void)(value))
#pragma clang deprecated(_mm_setcsr, "in a task, this has no effect: numbers are rounded to nearest, and denormals are kept")
