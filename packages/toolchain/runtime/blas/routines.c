// BLAS routines around the kernels. Each gets an object file of its own, so that a program can define any of them itself:
// -DROUTINE names one of the functions at the end, and -DSYMBOL the name under which it is linked.
#include <stddef.h>
#include "kernels.h"

#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))
#define QUOTE(text) #text
#define QUOTED(macro) QUOTE(macro)
#define NOINLINE static __attribute__((noinline))
#if PARTS == 1
#define SPREAD(x) (x).re
#else
#define SPREAD(x) (x).re, (x).im
#endif

// The values are CBLAS's.
enum { ROW_MAJOR = 101, COLUMN_MAJOR };
typedef enum { PLAIN = 111, TRANSPOSED, ADJOINT, CONJUGATED } Operation;

INLINE int equals(Number x, Real value) { return x.re == value && x.im == 0; }
INLINE int is_valid(Operation operation) { return operation >= PLAIN && operation <= ADJOINT; }

// Returns the offset of a vector's first number.
INLINE int start_of(int n, int stride) { return stride < 0 ? (1 - n) * stride * PARTS : 0; }

// A beta of zero overwrites y, which may be uninitialized or NaN.
NOINLINE void scale(int n, Number beta, Real *y, int stride) {
  if (equals(beta, 0))
    for (int i = 0; i < n; i++, y += PARTS * stride) y[0] = y[PARTS - 1] = 0;
  else
    for (int i = 0; i < n; i++, y += PARTS * stride) {
      Number product = multiply(beta, number_at(y));
      y[0] = product.re;
      if (PARTS == 2) y[1] = product.im;
    }
}

// Packs n rows or columns, each `across` from the last, whose k numbers are each `along` from the last.
NOINLINE void pack(int n, int k, const Real *from, int across, int along, Real *to) {
  for (; n > 0; n -= 2, from += 2 * PARTS * across) {
    const Real *p = from;
    if (n == 1)
      for (int l = 0; l < k; l++, p += PARTS * along, to += PARTS) __builtin_memcpy(to, p, PARTS * sizeof(Real));
    else
      _Pragma("clang loop unroll_count(4)") for (int l = 0; l < k; l++, p += PARTS * along, to += 2 * PARTS) {
        __builtin_memcpy(to, p, PARTS * sizeof(Real));
        __builtin_memcpy(to + PARTS, p + PARTS * across, PARTS * sizeof(Real));
      }
  }
}

static void gemm(Operation op_a, Operation op_b, int m, int n, int k, Number alpha, const Real *a, int lda, const Real *b, int ldb,
                 Number beta, Real *c, int ldc) {
  // A's block fits into the second cache level, and a tile's columns of B into the first. Threads never switch in here.
  enum { ROWS = 64, COLUMNS = 256, DEPTH = 2048 / PARTS / sizeof(Real) };
  static _Alignas(64) Real packed_a[ROWS * DEPTH * PARTS], packed_b[COLUMNS * DEPTH * PARTS];
  if (!equals(beta, 1))
    for (int j = 0; j < n; j++) scale(m, beta, c + j * PARTS * ldc, 1);
  if (m == 0 || equals(alpha, 0)) return;
#if PARTS == 1
  Gemm *kernel = KERNEL(gemm_kernel);
#else
  Gemm *kernel = op_a == ADJOINT ? (op_b == ADJOINT ? KERNEL(gemm_kernel_b) : KERNEL(gemm_kernel_l))
                                 : (op_b == ADJOINT ? KERNEL(gemm_kernel_r) : KERNEL(gemm_kernel_n));
#endif
  int across_a = op_a == PLAIN ? 1 : lda, along_a = op_a == PLAIN ? lda : 1;
  int across_b = op_b == PLAIN ? ldb : 1, along_b = op_b == PLAIN ? 1 : ldb;
  for (int j = 0; j < n; j += COLUMNS)
    for (int l = 0; l < k; l += DEPTH) {
      int columns = MIN(COLUMNS, n - j), depth = MIN(DEPTH, k - l);
      pack(columns, depth, b + PARTS * (j * across_b + l * along_b), across_b, along_b, packed_b);
      for (int i = 0; i < m; i += ROWS) {
        int rows = MIN(ROWS, m - i);
        pack(rows, depth, a + PARTS * (i * across_a + l * along_a), across_a, along_a, packed_a);
        kernel(rows, columns, depth, SPREAD(alpha), packed_a, packed_b, c + PARTS * (i + j * ldc), ldc);
      }
    }
}

static void gemv(Operation op, int m, int n, Number alpha, const Real *a, int lda, const Real *x, int incx, Number beta, Real *y,
                 int incy) {
  if (m == 0 || n == 0) return;
  int is_transposed = op == TRANSPOSED || op == ADJOINT;
  x += start_of(is_transposed ? m : n, incx);
  y += start_of(is_transposed ? n : m, incy);
  if (!equals(beta, 1)) scale(is_transposed ? n : m, beta, y, incy);
  if (equals(alpha, 0)) return;
  Gemv *kernel = is_transposed ? KERNEL(gemv_t) : KERNEL(gemv_n);
#if PARTS == 2
  if (op >= ADJOINT) kernel = is_transposed ? KERNEL(gemv_c) : KERNEL(gemv_r);
#endif
  kernel(m, n, 0, SPREAD(alpha), a, lda, x, incx, y, incy, NULL);
}

// Returns the position of the first invalid argument in Fortran's list, or 0.
INLINE int check_gemm(int order, Operation op_a, Operation op_b, int m, int n, int k, int lda, int ldb, int ldc) {
  int by_columns = order == COLUMN_MAJOR;
  return !is_valid(op_a) ? 1 : !is_valid(op_b) ? 2 : m < 0 ? 3 : n < 0 ? 4 : k < 0 ? 5
    : lda < MAX(1, (op_a == PLAIN) == by_columns ? m : k) ? 8
    : ldb < MAX(1, (op_b == PLAIN) == by_columns ? k : n) ? 10
    : ldc < MAX(1, by_columns ? m : n) ? 13 : 0;
}

INLINE int check_gemv(int order, Operation op, int m, int n, int lda, int incx, int incy) {
  return !is_valid(op) ? 1 : m < 0 ? 2 : n < 0 ? 3 : lda < MAX(1, order == COLUMN_MAJOR ? m : n) ? 6
    : incx == 0 ? 8 : incy == 0 ? 11 : 0;
}

#define DOT(name, n, x, incx, y, incy) KERNEL(name)(n, x + start_of(n, incx), incx, y + start_of(n, incy), incy)

// Fortran's interface. CBLAS and LAPACK call it too.

void xerbla_(const char *routine, const int *position, size_t length);

INLINE Operation parse(const char *letter) {
  char upper = *letter & ~0x20;
  return upper == 'N' ? PLAIN : upper == 'T' ? TRANSPOSED : upper == 'C' ? ADJOINT : 0;
}

static void fortran_gemm(const char *transa, const char *transb, const int *m, const int *n, const int *k, const Real *alpha,
                         const Real *a, const int *lda, const Real *b, const int *ldb, const Real *beta, Real *c, const int *ldc,
                         size_t length_a, size_t length_b) {
  int invalid = check_gemm(COLUMN_MAJOR, parse(transa), parse(transb), *m, *n, *k, *lda, *ldb, *ldc);
  if (invalid) xerbla_((char[]){TYPE & ~0x20, 'G', 'E', 'M', 'M', ' '}, &invalid, 6);
  else gemm(parse(transa), parse(transb), *m, *n, *k, number_at(alpha), a, *lda, b, *ldb, number_at(beta), c, *ldc);
}

static void fortran_gemv(const char *trans, const int *m, const int *n, const Real *alpha, const Real *a, const int *lda,
                         const Real *x, const int *incx, const Real *beta, Real *y, const int *incy, size_t length) {
  int invalid = check_gemv(COLUMN_MAJOR, parse(trans), *m, *n, *lda, *incx, *incy);
  if (invalid) xerbla_((char[]){TYPE & ~0x20, 'G', 'E', 'M', 'V', ' '}, &invalid, 6);
  else gemv(parse(trans), *m, *n, number_at(alpha), a, *lda, x, *incx, number_at(beta), y, *incy);
}

#define FORTRAN_DOT(Result, name) \
  static Result fortran_##name(const int *n, const Real *x, const int *incx, const Real *y, const int *incy) { \
    return DOT(name##_k, *n, x, *incx, y, *incy); \
  }

// CBLAS's interface, for GSL, which needs no Fortran. A row-major matrix is the transpose of a column-major one.

#if PARTS == 1
typedef Real Scalar;
#define VALUE(scalar) ((Number){scalar})
#else
typedef const Real *Scalar;
#define VALUE number_at
#endif
void cblas_xerbla(int position, const char *routine, const char *format, ...);

INLINE int accept(int order, int invalid) {
  int position = order != ROW_MAJOR && order != COLUMN_MAJOR ? 1 : invalid ? invalid + 1 : 0;
  if (position) cblas_xerbla(position, QUOTED(SYMBOL), "");
  return !position;
}

static void c_gemm(int order, Operation op_a, Operation op_b, int m, int n, int k, Scalar alpha, const Real *a, int lda,
                   const Real *b, int ldb, Scalar beta, Real *c, int ldc) {
  if (!accept(order, check_gemm(order, op_a, op_b, m, n, k, lda, ldb, ldc))) return;
  if (order == COLUMN_MAJOR) gemm(op_a, op_b, m, n, k, VALUE(alpha), a, lda, b, ldb, VALUE(beta), c, ldc);
  else gemm(op_b, op_a, n, m, k, VALUE(alpha), b, ldb, a, lda, VALUE(beta), c, ldc);
}

static void c_gemv(int order, Operation op, int m, int n, Scalar alpha, const Real *a, int lda, const Real *x, int incx,
                   Scalar beta, Real *y, int incy) {
  if (!accept(order, check_gemv(order, op, m, n, lda, incx, incy))) return;
  if (order == COLUMN_MAJOR) gemv(op, m, n, VALUE(alpha), a, lda, x, incx, VALUE(beta), y, incy);
  else gemv(op == PLAIN ? TRANSPOSED : op == TRANSPOSED ? PLAIN : CONJUGATED, n, m, VALUE(alpha), a, lda, x, incx, VALUE(beta), y, incy);
}

#if PARTS == 1
FORTRAN_DOT(Real, dot)
static Real c_dot(int n, const Real *x, int incx, const Real *y, int incy) { return DOT(dot_k, n, x, incx, y, incy); }
#else
FORTRAN_DOT(Number, dotu)
FORTRAN_DOT(Number, dotc)
static void c_dotu(int n, const Real *x, int incx, const Real *y, int incy, Number *result) { *result = DOT(dotu_k, n, x, incx, y, incy); }
static void c_dotc(int n, const Real *x, int incx, const Real *y, int incy, Number *result) { *result = DOT(dotc_k, n, x, incx, y, incy); }
#endif

__typeof__(ROUTINE) SYMBOL __attribute__((alias(QUOTED(ROUTINE))));
