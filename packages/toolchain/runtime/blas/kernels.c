// SIMD kernels for matrix and vector products. After a change, run: npm run compile -w @askee/toolchain
//
// A kernel has no calls, static data or stack, so its body can replace a function of another module. Askee also defers the NaN
// checks of such a function, so sums stay in registers for as long as possible. Each iteration of a loop is metered, so loops
// are unrolled. The parameters that select a variant of an inline function are constants.
#include "kernels.h"

#define UNROLLED _Pragma("clang loop unroll(full)")
#define ROLLED _Pragma("clang loop unroll(disable) vectorize(disable) interleave(disable)")
#if PARTS == 1
#define ALPHA_VALUE ((Number){re})
#else
#define ALPHA_VALUE ((Number){re, im})
#endif

typedef Real Vector __attribute__((vector_size(16), aligned(sizeof(Real)), may_alias));
enum { LANES = 16 / sizeof(Real), NUMBERS = LANES / PARTS };

#if TYPE == 's' || TYPE == 'c'
#define PAIRS(even, odd) ((Vector){even, odd, even, odd})
#define SWAP(v) __builtin_shufflevector(v, v, 1, 0, 3, 2)
#else
#define PAIRS(even, odd) ((Vector){even, odd})
#define SWAP(v) __builtin_shufflevector(v, v, 1, 0)
#endif

// Loads `count` numbers. The other lanes are zero.
INLINE Vector load(const Real *p, int stride, int count) {
  if (stride == 1 && count == NUMBERS) return *(const Vector *)p;
  Vector v = {0};
  UNROLLED for (int e = 0; e < LANES; e++) if (e < count * PARTS) v[e] = p[e / PARTS * PARTS * stride + e % PARTS];
  return v;
}

// Adds the first `count` numbers of v to adjacent ones in memory.
INLINE void add_to(Real *p, int count, Vector v) {
  v += load(p, 1, count);
  if (count == NUMBERS) *(Vector *)p = v;
  else UNROLLED for (int e = 0; e < LANES; e++) if (e < count * PARTS) p[e] = v[e];
}

INLINE void add_number_to(Real *p, Number x) {
  p[0] += x.re;
  if (PARTS == 2) p[1] += x.im;
}

// Multiplies each number of v by x. A `sign` of -1 conjugates v first, here and below.
INLINE Vector scale(Vector v, int sign, Number x) {
  if (PARTS == 1) return v * x.re;
  return v * PAIRS(x.re, sign * x.re) + SWAP(v) * PAIRS(-sign * x.im, x.im);
}

// Matrix products

// A vector of A holds DEPTH values of k for HEIGHT rows.
enum { DEPTH = TYPE == 's' ? 2 : 1, HEIGHT = TYPE == 'z' ? 1 : 2 };

typedef struct {
  int k, ldc, sign_a, sign_b;
  Number alpha;
} Product;

// Multiplies `vectors` of A (1 or 2) by `reals` of B (2 or 4). A complex column of B counts as two, with separate sums.
INLINE void multiply_tile(int vectors, int reals, Product p, const Real *a, const Real *b, Real *c) {
  const Real *as[2] = {a, a + (TYPE == 'z' ? 2 : 2 * PARTS * p.k)}, *bs[2] = {b, b + (PARTS == 2 ? 2 : 2 * p.k)};
  Vector sums[4][2] = {0};
  int left = p.k;
  // More than two vectors of k in an iteration would need more registers than x64 has. The last pass takes the half vector of an odd k.
  UNROLLED for (int pass = 0; pass <= DEPTH; pass++) {
    int steps = pass == 0 ? 2 * DEPTH : pass == 1 ? DEPTH : 1, count = pass == 2 ? 2 : NUMBERS;
    ROLLED for (; left >= steps; left -= steps) {
      UNROLLED for (int l = 0; l < 2 * DEPTH; l += DEPTH) UNROLLED for (int j = 0; j < 4; j++) {
        if (l >= steps || j >= reals) continue;
#if TYPE == 's'
        Vector x = load(bs[j / 2] + 2 * l, 1, count);
        x = j % 2 ? __builtin_shufflevector(x, x, 1, 1, 3, 3) : __builtin_shufflevector(x, x, 0, 0, 2, 2);
#else
        Real x = bs[j / 2][2 * PARTS * l + j % 2];
#endif
        UNROLLED for (int i = 0; i < 2; i++) if (i < vectors) sums[j][i] += load(as[i] + 2 * PARTS * l, 1, count) * x;
      }
      UNROLLED for (int i = 0; i < 2; i++) as[i] += 2 * PARTS * steps, bs[i] += 2 * PARTS * steps;
    }
  }
  UNROLLED for (int j = 0; j < 4; j += PARTS, c += PARTS * p.ldc) UNROLLED for (int i = 0; i < 2; i++) {
    if (j >= reals || i >= vectors) continue;
    Vector sum = sums[j][i];
#if TYPE == 's'
    sum += __builtin_shufflevector(sum, sum, 2, 3, 0, 1);
#elif PARTS == 2
    sum = sum * PAIRS(1, p.sign_a) + SWAP(sums[j + 1][i]) * PAIRS(-p.sign_a * p.sign_b, p.sign_b);
#endif
    add_to(c + i * HEIGHT * PARTS, HEIGHT, scale(sum, 1, p.alpha));
  }
}

// Multiplies two panels, of which at least one has a single row or column.
INLINE void multiply_edge(int rows, int columns, Product p, const Real *a, const Real *b, Real *c) {
  Number sums[2] = {0};
  ROLLED for (int left = p.k; left > 0; left--, a += rows * PARTS, b += columns * PARTS)
    UNROLLED for (int e = 0; e < 2; e++) if (e < rows * columns) {
      Number x = number_at(a + e % rows * PARTS), y = number_at(b + e % columns * PARTS);
      Number term = multiply((Number){x.re, p.sign_a * x.im}, (Number){y.re, p.sign_b * y.im});
      sums[e].re += term.re, sums[e].im += term.im;
    }
  UNROLLED for (int e = 0; e < 2; e++) if (e < rows * columns)
    add_number_to(c + e * PARTS * (rows == 2 ? 1 : p.ldc), multiply(p.alpha, sums[e]));
}

// Multiplies all of A by 1, 2 or 4 columns of B.
INLINE void multiply_columns(int columns, int m, Product p, const Real *a, const Real *b, Real *c) {
  int rows = columns == 1 ? 2 : 2 * HEIGHT;
  ROLLED for (; m >= rows; m -= rows, a += rows * PARTS * p.k, c += rows * PARTS)
    columns == 1 ? multiply_edge(2, 1, p, a, b, c) : multiply_tile(2, columns * PARTS, p, a, b, c);
  if (rows == 4 && m >= 2) multiply_tile(1, columns * PARTS, p, a, b, c), a += 2 * PARTS * p.k, c += 2 * PARTS;
  if (m % 2 == 0) return;
  ROLLED for (int j = 0; j < columns; j += 2)
    multiply_edge(1, columns == 1 ? 1 : 2, p, a, b + j * PARTS * p.k, c + j * PARTS * p.ldc);
}

#define GEMM(name, sign_a, sign_b) \
  int KERNEL(name)(int m, int n, int k, ALPHA, const Real *a, const Real *b, Real *c, int ldc) { \
    if (m <= 0 || k <= 0) return 0; \
    UNROLLED for (int columns = 4 / PARTS; columns > 0; columns /= 2) \
      ROLLED for (; n >= columns; n -= columns, b += columns * PARTS * k, c += columns * PARTS * ldc) \
        multiply_columns(columns, m, (Product){k, ldc, sign_a, sign_b, ALPHA_VALUE}, a, b, c); \
    return 0; \
  }

// Dot products

// Sets `results` to the products of x with 1 or 4 columns of A.
INLINE void dot_columns(int columns, int sign, int n, const Real *a, int inca, int lda, const Real *x, int incx, Number *results) {
  // Each column has several sums, which hide the latency of an addition and limit the rounding error.
  enum { SLOTS = 8 / PARTS };
  Vector sums[SLOTS][PARTS] = {0};
  const Real *as[4] = {a, a + PARTS * lda, a + 2 * PARTS * lda, a + 3 * PARTS * lda};
  // The passes take blocks of adjacent numbers, blocks of any others, and single numbers.
  UNROLLED for (int pass = 0; pass < 3; pass++) {
    int count = pass == 2 ? 1 : NUMBERS, vectors = pass == 2 ? 1 : columns == 1 ? SLOTS : 4 / PARTS;
    int step_a = pass == 0 ? 1 : inca, step_x = pass == 0 ? 1 : incx, block = count * vectors;
    if (step_a != inca || step_x != incx) continue;
    ROLLED for (; n >= block; n -= block, x += block * PARTS * step_x) {
      UNROLLED for (int u = 0; u < SLOTS; u++) UNROLLED for (int j = 0; j < 4; j++) {
        if (u >= vectors || j >= columns) continue;
        Vector v = load(as[j] + u * LANES * step_a, step_a, count), w = load(x + u * LANES * step_x, step_x, count);
        UNROLLED for (int e = 0; e < PARTS; e++) sums[(u * columns + j) % SLOTS][e] += v * (e ? SWAP(w) : w);
      }
      UNROLLED for (int j = 0; j < 4; j++) as[j] += block * PARTS * step_a;
    }
  }
  UNROLLED for (int half = SLOTS / 2; half > 0; half /= 2) UNROLLED for (int u = 0; u < SLOTS / 2; u++)
    if (u < half && half >= columns) UNROLLED for (int e = 0; e < PARTS; e++) sums[u][e] += sums[u + half][e];
  UNROLLED for (int j = 0; j < 4; j++) if (j < columns) {
    Vector p = sums[j][0], q = sums[j][PARTS - 1];
#if TYPE == 's' || TYPE == 'c'
    p += __builtin_shufflevector(p, p, 2, 3, 0, 1), q += __builtin_shufflevector(q, q, 2, 3, 0, 1);
#endif
    results[j] = PARTS == 1 ? (Number){p[0] + p[1]} : (Number){p[0] - sign * p[1], q[0] + sign * q[1]};
  }
}

INLINE Number dot(int sign, int n, const Real *x, int incx, const Real *y, int incy) {
  Number result;
  dot_columns(1, sign, n, x, incx, 0, y, incy, &result);
  return result;
}

// Products of a matrix and a vector

// Adds multiples of 1 or 4 columns of A to y. With four, y is stored and tested for NaN a quarter as often.
INLINE void add_columns(int columns, int sign, int m, Number alpha, const Real *a, int lda, const Real *x, int incx, Real *y, int incy) {
  const Real *as[4];
  Number factors[4];
  UNROLLED for (int j = 0; j < 4; j++) if (j < columns)
    as[j] = a + j * PARTS * lda, factors[j] = multiply(alpha, number_at(x + j * PARTS * incx));
  // The passes take blocks of adjacent numbers, and single numbers.
  UNROLLED for (int pass = 0; pass < 2; pass++) {
    int count = pass == 0 ? NUMBERS : 1, vectors = pass == 0 ? 4 : 1, block = count * vectors;
    if (pass == 0 && incy != 1) continue;
    ROLLED for (; m >= block; m -= block, y += block * PARTS * incy) {
      UNROLLED for (int u = 0; u < 4; u++) if (u < vectors) {
        Vector sum = scale(load(as[0] + u * LANES, 1, count), sign, factors[0]);
        UNROLLED for (int j = 1; j < 4; j++) if (j < columns) sum += scale(load(as[j] + u * LANES, 1, count), sign, factors[j]);
        add_to(y + u * LANES, count, sum);
      }
      UNROLLED for (int j = 0; j < 4; j++) if (j < columns) as[j] += block * PARTS;
    }
  }
}

INLINE void gemv(int is_transposed, int sign, int m, int n, Number alpha, const Real *a, int lda, const Real *x, int incx, Real *y, int incy) {
  if (m <= 0) return;
  UNROLLED for (int columns = 4; columns > 0; columns -= 3) ROLLED for (; n >= columns; n -= columns, a += columns * PARTS * lda) {
    if (is_transposed) {
      Number sums[4];
      dot_columns(columns, sign, m, a, 1, lda, x, incx, sums);
      UNROLLED for (int j = 0; j < 4; j++) if (j < columns) add_number_to(y, multiply(alpha, sums[j])), y += PARTS * incy;
    } else {
      add_columns(columns, sign, m, alpha, a, lda, x, incx, y, incy);
      x += columns * PARTS * incx;
    }
  }
}

#define GEMV(name, is_transposed, sign) \
  int KERNEL(name)(int m, int n, int unused, ALPHA, const Real *a, int lda, const Real *x, int incx, Real *y, int incy, Real *buffer) { \
    gemv(is_transposed, sign, m, n, ALPHA_VALUE, a, lda, x, incx, y, incy); \
    return 0; \
  }

GEMV(gemv_n, 0, 1)
GEMV(gemv_t, 1, 1)
#if PARTS == 1
GEMM(gemm_kernel, 1, 1)
Real KERNEL(dot_k)(int n, const Real *x, int incx, const Real *y, int incy) { return dot(1, n, x, incx, y, incy).re; }
#else
GEMV(gemv_r, 0, -1)
GEMV(gemv_c, 1, -1)
GEMM(gemm_kernel_n, 1, 1)
GEMM(gemm_kernel_l, -1, 1)
GEMM(gemm_kernel_r, 1, -1)
GEMM(gemm_kernel_b, -1, -1)
Number KERNEL(dotu_k)(int n, const Real *x, int incx, const Real *y, int incy) { return dot(1, n, x, incx, y, incy); }
Number KERNEL(dotc_k)(int n, const Real *x, int incx, const Real *y, int incy) { return dot(-1, n, x, incx, y, incy); }
#endif
