// Included before each file of flang's runtime library.
#pragma once
#define FLANG_LITTLE_ENDIAN 1
#define HAVE_STRERROR_R 1
#define HAVE_DECL_STRERROR_S 0
// Fortran programs are linked without the C++ library.
#define _LIBCPP_VERBOSE_ABORT(...) __builtin_trap()

#ifdef __cplusplus
// There are no floating-point exception flags.
enum { FE_DIVBYZERO, FE_INEXACT, FE_INVALID, FE_OVERFLOW, FE_UNDERFLOW };

// The bytes of an array, or a size that malloc refuses.
template <typename Array> unsigned long AllocationSize(const Array &array) {
  double bytes = array.raw().elem_len;
  for (int i = 0; i < array.rank(); i++) bytes *= array.GetDimension(i).Extent();
  return bytes < 0xffff0000 ? bytes : 0xffff0000;
}
#endif
