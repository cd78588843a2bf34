// The kernels for one type of number, which -DTYPE selects by its BLAS prefix: 's', 'd', 'c' or 'z'.
// Their names and signatures are those of OpenBLAS's inner functions. Sizes and strides count numbers, not their parts.
#pragma once

// The prefix keeps them apart from a program's own OpenBLAS. The module for Python is built without it.
#if defined KERNEL
#elif TYPE == 's'
#define KERNEL(name) __askee_s##name
#elif TYPE == 'd'
#define KERNEL(name) __askee_d##name
#elif TYPE == 'c'
#define KERNEL(name) __askee_c##name
#else
#define KERNEL(name) __askee_z##name
#endif

#if TYPE == 's' || TYPE == 'c'
typedef float Real;
#else
typedef double Real;
#endif

#if TYPE == 's' || TYPE == 'd'
#define PARTS 1
#define ALPHA Real re
#else
#define PARTS 2
#define ALPHA Real re, Real im
#endif

// `im` is unused for a real type.
typedef struct {
  Real re, im;
} Number;

#define INLINE static inline __attribute__((always_inline))

INLINE Number number_at(const Real *p) { return (Number){p[0], PARTS == 2 ? p[1] : 0}; }

INLINE Number multiply(Number a, Number b) {
  if (PARTS == 1) return (Number){a.re * b.re};
  return (Number){a.re * b.re - a.im * b.im, a.re * b.im + a.im * b.re};
}

// C += alpha A B. A is packed in panels of two rows, and B in panels of two columns. A panel has its two numbers for each k in
// turn. An odd size ends with a panel of one.
typedef int Gemm(int m, int n, int k, ALPHA, const Real *a, const Real *b, Real *c, int ldc);
// y += alpha A x, for an m × n matrix in column-major order. x and y point to their first numbers, also with negative strides.
typedef int Gemv(int m, int n, int unused, ALPHA, const Real *a, int lda, const Real *x, int incx, Real *y, int incy, Real *buffer);

// `t` transposes A.
Gemv KERNEL(gemv_n), KERNEL(gemv_t);
#if PARTS == 1
Gemm KERNEL(gemm_kernel);
Real KERNEL(dot_k)(int n, const Real *x, int incx, const Real *y, int incy);
#else
// `r` conjugates A, and `c` conjugates and transposes it.
Gemv KERNEL(gemv_r), KERNEL(gemv_c);
// `l` conjugates A, `r` conjugates B, and `b` both.
Gemm KERNEL(gemm_kernel_n), KERNEL(gemm_kernel_l), KERNEL(gemm_kernel_r), KERNEL(gemm_kernel_b);
// `c` conjugates x.
typedef Number Dot(int n, const Real *x, int incx, const Real *y, int incy);
Dot KERNEL(dotu_k), KERNEL(dotc_k);
#endif
