type Edit = readonly [file: string, from: string | RegExp, to: string]

/** Sends the output of reals through list-output.h. */
const REAL_OUTPUT_EDITS = [
  ['#include "edit-output.h"', '#include "list-output.h"'],
  [/RealOutputEditing<KIND>\{io, (\S+)\}\.Edit\((\*\w+)\)/g, 'GfortranReal<KIND>().Write(io, $1, $2)'],
  [
    /RealOutputEditing<KIND>\{io, (\S+)\}\.Edit\(rEdit\)[^{]+\{io, (\S+)\}\.Edit\(iEdit\)/g,
    'GfortranReal<KIND>().WriteComplex(io, $1, $2, rEdit.modes)',
  ],
] as const

/** Changes to flang's runtime library and intrinsic modules. */
export const FLANG_EDITS: readonly Edit[] = [
  // The generated code has 64-bit fields in descriptors and tables on any target.
  ['include/flang/ISO_Fortran_binding.h', 'typedef ptrdiff_t CFI_index_t', 'typedef long long CFI_index_t'],
  ['include/flang/ISO_Fortran_binding.h', '  size_t elem_len;', '  unsigned long long elem_len;'],
  ['runtime/namelist.h', 'std::size_t items', 'std::uint64_t items'],
  ['runtime/non-tbp-dio.h', 'std::size_t items', 'std::uint64_t items'],
  ['runtime/type-info.h', 'ProcedurePointer proc_', 'alignas(8) ProcedurePointer proc_'],
  ['runtime/descriptor.cpp', '<std::int64_t>(elementBytes)', '<std::int32_t>(elementBytes)'],
  ['runtime/pointer.cpp', '<std::int64_t>(elementBytes)', '<std::int32_t>(elementBytes)'],

  // C's pointers, `size_t` and `long` have 32 bits.
  ['module/__fortran_builtins.f90', '(kind=int64), private :: __address', '(kind=4), private :: __address'],
  ['module/iso_c_binding.f90', 'c_long = c_int64_t', 'c_long = c_int32_t'],
  ['module/iso_c_binding.f90', 'c_size_t = kind(c_sizeof(1))', 'c_size_t = c_int32_t'],
  ['module/iso_c_binding.f90', 'c_intmax_t = c_int128_t', 'c_intmax_t = c_int64_t'],

  // It would have only double precision.
  ['runtime/numeric.cpp', 'RTDEF(ErfcScaled16)', 'RTDEF(UnusedErfcScaled16)'],

  // Each pair of types is compiled separately.
  ['runtime/matmul.cpp', '#include "flang/Runtime/matmul-instances.inc"', 'INSTANCE'],
  ['runtime/matmul-transpose.cpp', '#include "flang/Runtime/matmul-instances.inc"', 'INSTANCE'],

  // config.h replaces this function of the C++ library.
  ['runtime/io-api-minimal.cpp', '#if defined(_LIBCPP_VERBOSE_ABORT)', '#if 0'],

  // An allocation of 4 GiB or more must fail, and not wrap around.
  ['runtime/descriptor.cpp', '{Elements() * elementBytes}', '{AllocationSize(*this)}'],
  ['runtime/pointer.cpp', '{pointer.Elements() * elementBytes}', '{AllocationSize(pointer)}'],

  // As with gfortran: STOP is silent, an error exits with 2, and list-directed output has fixed columns and long lines.
  ['runtime/environment.h', 'noStopMessage{false}', 'noStopMessage{true}'],
  ['runtime/terminator.cpp', 'std::abort()', 'std::_Exit(2)'],
  ['runtime/environment.h', 'LengthLimit{79}', 'LengthLimit{1 << 30}'],
  ['runtime/environment.cpp', 'LengthLimit = 79', 'LengthLimit = 1 << 30'],
  [
    'runtime/edit-output.cpp',
    'int total{std::max(leadingSpaces, 1) + subTotal}',
    'int total{KIND == 1 ? 5 : KIND == 2 ? 7 : KIND == 4 ? 12 : KIND == 8 ? 21 : 41}',
  ],
  ['runtime/edit-output.cpp', '    leadingSpaces = 1;', '    leadingSpaces = total - subTotal;'],
  // A failed OPEN names the file, from which `askee run` derives its advice on absolute paths.
  [
    'runtime/file.cpp',
    'if (fd_ < 0) {\n        handler.SignalErrno();',
    `if (fd_ < 0) {\n        handler.SignalError(errno, "Cannot open file '%s': %s", path_.get(), std::strerror(errno));`,
  ],
  // Strings in a namelist need quotes to be read again.
  [
    'runtime/namelist.cpp',
    'io.mutableModes().inNamelist = true;\n  Conn',
    `auto &modes{io.mutableModes()};\n  modes.inNamelist = true;\n  if (!modes.delim) modes.delim = '"';\n  Conn`,
  ],

  ...['runtime/descriptor-io.h', 'runtime/io-api-minimal.cpp'].flatMap((file) =>
    REAL_OUTPUT_EDITS.map(([from, to]): Edit => [file, from, to]),
  ),
]
