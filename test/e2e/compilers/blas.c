// Compares gemm, gemv and dot with plain loops, on seeded cases, through Fortran's interface and through CBLAS's.
// Small integers make every sum exact in any order. Fractions make the last digits differ, so those results are only hashed.
#include <complex.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAX(a, b) ((a) > (b) ? (a) : (b))
#define DECLARE(t, Scalar) \
  void t##gemm_(char *, char *, int *, int *, int *, void *, void *, int *, void *, int *, void *, void *, int *, size_t, size_t); \
  void t##gemv_(char *, int *, int *, void *, void *, int *, void *, int *, void *, void *, int *, size_t); \
  void cblas_##t##gemm(int, int, int, int, int, int, Scalar, void *, int, void *, int, Scalar, void *, int); \
  void cblas_##t##gemv(int, int, int, int, Scalar, void *, int, void *, int, Scalar, void *, int);
DECLARE(s, float) DECLARE(d, double) DECLARE(c, void *) DECLARE(z, void *)
#define DOT_(name) name(int *, void *, int *, void *, int *)
float DOT_(sdot_), cblas_sdot(int, void *, int, void *, int);
double DOT_(ddot_), cblas_ddot(int, void *, int, void *, int);
float complex DOT_(cdotu_), DOT_(cdotc_);
double complex DOT_(zdotu_), DOT_(zdotc_);
typedef void DotSub(int, void *, int, void *, int, void *);
DotSub cblas_cdotu_sub, cblas_cdotc_sub, cblas_zdotu_sub, cblas_zdotc_sub;
void xerbla_(char *routine, int *position, size_t length) { printf("%.*s%d\n", (int)length, routine, *position); }
void cblas_xerbla(int position, char *routine, char *format, ...) { printf("%s %d\n", routine, position); }

typedef double complex Number;
enum { S, D, C, Z };
enum { EXACT, SPECIAL, FRACTIONS };
enum { FORTRAN = 100, ROW_MAJOR, COLUMN_MAJOR };
static int type, values, interface, failures;
static uint32_t state = 1, hash;

static int below(int bound) { return ((state = state * 1664525 + 1013904223) >> 8) % bound; }
static Number get(void *p, int i) {
  return type == S ? ((float *)p)[i] : type == D ? ((double *)p)[i] : type == C ? ((float complex *)p)[i] : ((Number *)p)[i];
}
static void put(void *p, int i, Number x) {
  if (type == S) ((float *)p)[i] = x;
  else if (type == D) ((double *)p)[i] = x;
  else if (type == C) ((float complex *)p)[i] = x;
  else ((Number *)p)[i] = x;
}
// C's own product recovers infinities, which BLAS does not.
static Number times(Number x, Number y) {
  if (type < C) return creal(x) * creal(y);
  return __builtin_complex(creal(x) * creal(y) - cimag(x) * cimag(y), creal(x) * cimag(y) + cimag(x) * creal(y));
}
static double draw_part(void) {
  if (values == SPECIAL && below(60) == 0) return (double[]){NAN, -NAN, INFINITY, -INFINITY}[below(4)];
  return values == FRACTIONS ? (below(2001) - 1000) / 997.0 : below(7) - 3;
}
static Number draw(void) { return __builtin_complex(draw_part(), type < C ? 0 : draw_part()); }
static Number draw_factor(void) { return below(2) ? below(2) : __builtin_complex(below(5) - 2.0, type < C ? 0.0 : below(3) - 1); }
static int draw_stride(void) { return (int[]){1, 1, 1, -1, 2, -3}[below(6)]; }

// A matrix or a vector. Its gaps and margins hold NaN, so that reading or writing them shows.
typedef struct {
  void *memory, *data;
  int size, first, down, across, ld;
} Operand;
enum { MARGIN = 4 };

static Operand create(int rows, int columns, int down, int across, int ld) {
  int span = rows * abs(down) + columns * across, bytes = (int[]){4, 8, 8, 16}[type];
  Operand x = {malloc((span + 2 * MARGIN) * bytes), 0, span + 2 * MARGIN, MARGIN + (down < 0 ? (1 - rows) * down : 0), down, across, ld};
  x.data = x.memory + MARGIN * bytes;
  for (int i = 0; i < x.size; i++) put(x.memory, i, NAN);
  for (int i = 0; i < rows; i++)
    for (int j = 0; j < columns; j++) put(x.memory, x.first + i * down + j * across, draw());
  return x;
}
// The operation is 0, 1 or 2 for N, T or C. The rows and columns are those after it.
static Operand matrix(int rows, int columns, int operation) {
  int by_columns = (operation == 0) == (interface != ROW_MAJOR), ld = MAX(1, by_columns ? rows : columns) + below(3);
  return create(rows, columns, by_columns ? 1 : ld, by_columns ? ld : 1, ld);
}
static Operand vector(int length, int stride) { return create(length, 1, stride, 0, stride); }
static Number at(Operand x, int i, int j, int operation) {
  Number value = get(x.memory, x.first + i * x.down + j * x.across);
  return operation == 2 ? conj(value) : value;
}

// Returns all of c's memory after c = alpha a b + beta c. A factor of zero ignores its term, even if that is NaN.
static Number *expect(int m, int n, int k, Number alpha, Operand a, int op_a, Operand b, int op_b, Number beta, Operand c) {
  Number *expected = malloc(c.size * sizeof(Number));
  for (int i = 0; i < c.size; i++) expected[i] = get(c.memory, i);
  for (int i = 0; i < m; i++)
    for (int j = 0; j < n; j++) {
      Number sum = 0, *to = expected + c.first + i * c.down + j * c.across;
      for (int l = 0; l < k; l++) sum += times(at(a, i, l, op_a), at(b, l, j, op_b));
      *to = (beta == 0 ? 0 : times(beta, *to)) + (alpha == 0 ? 0 : times(alpha, sum));
    }
  return expected;
}

static int is_finite(Number x) { return isfinite(creal(x)) && isfinite(cimag(x)); }

static void compare(const char *name, int round, Number *expected, Operand a, Operand b, Operand c) {
  int is_equal = 1;
  for (int i = 0; i < c.size; i++) {
    Number x = get(c.memory, i), y = expected[i];
    for (int byte = 0; byte < sizeof x; byte++) hash = hash * 31 + ((uint8_t *)&x)[byte];
    // Whether a complex result is infinite or NaN depends on the order of the operations.
    if (!is_finite(y)) is_equal &= type >= C ? !is_finite(x) : isnan(creal(y)) ? isnan(creal(x)) : x == y;
    else is_equal &= values == FRACTIONS ? cabs(x - y) < (type % 2 ? 1e-11 : 1e-3) : x == y;
  }
  if (!is_equal && failures++ < 10) printf("%c%s differs in round %d\n", "sdcz"[type], name, round);
  free(expected), free(a.memory), free(b.memory), free(c.memory);
}

#define FORTRAN_CALL(name, ...) (type == S ? s##name : type == D ? d##name : type == C ? c##name : z##name)(__VA_ARGS__)
#define CBLAS_CALL(CALL) \
  type == S ? CALL(s, creal(alpha), creal(beta)) : type == D ? CALL(d, creal(alpha), creal(beta)) \
    : type == C ? CALL(c, factors, factors + 1) : CALL(z, factors, factors + 1)

static void check(int round, int m, int n, int k) {
  Number alpha = draw_factor(), beta = draw_factor(), factors[2];
  put(factors, 0, alpha), put(factors + 1, 0, beta);
  int op_a = below(3), op_b = below(3);
  char *letters = below(2) ? "NTC" : "ntc";

  Operand a = matrix(m, k, op_a), b = matrix(k, n, op_b), c = matrix(m, n, 0);
  Number *expected = expect(m, n, k, alpha, a, op_a, b, op_b, beta, c);
#define GEMM(t, alpha, beta) cblas_##t##gemm(interface, 111 + op_a, 111 + op_b, m, n, k, alpha, a.data, a.ld, b.data, b.ld, beta, c.data, c.ld)
  if (interface != FORTRAN) CBLAS_CALL(GEMM);
  else FORTRAN_CALL(gemm_, letters + op_a, letters + op_b, &m, &n, &k, factors, a.data, &a.ld, b.data, &b.ld, factors + 1, c.data, &c.ld, 1, 1);
  compare("gemm", round, expected, a, b, c);

  int rows = op_a ? k : m, columns = op_a ? m : k;
  a = matrix(m, k, op_a), b = vector(k, draw_stride()), c = vector(m, draw_stride());
  // With an empty matrix, gemv does not even scale y.
  expected = expect(m, k > 0, k, alpha, a, op_a, b, 0, beta, c);
#define GEMV(t, alpha, beta) cblas_##t##gemv(interface, 111 + op_a, rows, columns, alpha, a.data, a.ld, b.data, b.ld, beta, c.data, c.ld)
  if (interface != FORTRAN) CBLAS_CALL(GEMV);
  else FORTRAN_CALL(gemv_, letters + op_a, &rows, &columns, factors, a.data, &a.ld, b.data, &b.ld, factors + 1, c.data, &c.ld, 1);
  compare("gemv", round, expected, a, b, c);

  k = below(100), a = vector(k, below(8) ? draw_stride() : 0), b = vector(k, draw_stride()), c = vector(1, 1);
  Operand row = a;
  row.across = a.down, op_a = 2 * below(2);
  expected = expect(1, 1, k, 1, row, op_a, b, 0, 0, c);
#define DOT(name) name(&k, a.data, &a.ld, b.data, &b.ld)
#define CBLAS_DOT(name, ...) name(k, a.data, a.ld, b.data, b.ld __VA_OPT__(, __VA_ARGS__))
  if (interface == FORTRAN)
    put(c.data, 0, type == S ? DOT(sdot_) : type == D ? DOT(ddot_) : type == C ? DOT((op_a ? cdotc_ : cdotu_)) : DOT((op_a ? zdotc_ : zdotu_)));
  else if (type < C) put(c.data, 0, type == S ? CBLAS_DOT(cblas_sdot) : CBLAS_DOT(cblas_ddot));
  else CBLAS_DOT((type == C ? op_a ? cblas_cdotc_sub : cblas_cdotu_sub : op_a ? cblas_zdotc_sub : cblas_zdotu_sub), c.data);
  compare("dot", round, expected, a, b, c);
}

int main(void) {
  int round = 0;
  for (; round < 1728; round++) {
    type = round % 4, values = round / 4 % 3, interface = FORTRAN + round / 12 % 3;
    // One size in turn exceeds a block of the matrix product.
    int large = round / 36 % 12;
    check(round, large == 0 ? 65 + below(9) : below(22), large == 1 ? 257 + below(5) : below(12), large == 2 ? 513 + below(5) : below(38));
  }
  int two = 2, one = 1;
  dgemm_("T", "N", &one, &one, &two, 0, 0, &one, 0, &two, 0, 0, &one, 1, 1);
  cblas_zgemv(ROW_MAJOR, 111, 1, 2, 0, 0, 1, 0, 1, 0, 0, 1);
  printf("%d failures in %d rounds\n%08x\n", failures, round, hash);
}
