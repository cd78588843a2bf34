/** Generates wrappers that make wasi-libc's math functions set `errno` as glibc's do. Their results stay the same. */

/** The code to put around one of wasi-libc's source files. */
interface MathWrapper {
  /** The path in Zig's folder `libc`. */
  readonly file: string
  readonly prefix: string
  readonly suffix: string
}

/** A function's parameters, and the condition under which a result of 0 is an underflow. `T` is the floating-point type. */
type MathFunction = readonly [name: string, parameters: string, underflows?: string | undefined]

const unary = (name: string, underflows?: string): MathFunction => [name, 'T x', underflows]

/** The function to wrap in each source file. The file for `float` has the same name with an `f`. */
const FUNCTIONS: Readonly<Record<string, MathFunction>> = {
  ...Object.fromEntries(
    'acos acosh asin atanh cosh expm1 log log10 log1p log2 sinh'
      .split(' ')
      .map((name) => [name, unary(name)]),
  ),
  ...Object.fromEntries(['exp', 'exp2', 'exp10', 'tgamma'].map((name) => [name, unary(name, '1')])),
  ...Object.fromEntries(['fmod', 'hypot', 'remainder'].map((name) => [name, [name, 'T x, T y']])),
  erf: unary('erfc', '1'),
  j0: unary('y0'),
  j1: unary('y1'),
  jn: ['yn', 'int n, T x'],
  lgamma: unary('lgamma'),
  pow: ['pow', 'T x, T y', 'x != 0'],
  scalbn: ['scalbn', 'T x, int n', 'x != 0'],
}
/** The other functions for `long double` call those for `double`. */
const WITH_LONG_DOUBLE: Readonly<Record<string, MathFunction>> = {
  ...Object.fromEntries(
    ['acos', 'asin', 'atanh', 'cos', 'sin', 'sqrt', 'tan'].map((name) => [name, unary(name)]),
  ),
  fmod: ['fmod', 'T x, T y'],
  hypot: ['hypot', 'T x, T y'],
  scalbn: ['scalbn', 'T x, int n', 'x != 0'],
}
/** The files that wasi-libc has its own version of. */
const REPLACED_BY_WASI = /^(?:cosh|sinh)f?$/

/** Renames musl's function, and defines one that derives the error from the result. */
function wrap(
  file: string,
  [base, parameters, underflows = '0']: MathFunction,
  letter: string,
  type: string,
): MathWrapper {
  const name = base + letter
  const args = parameters.replace(/T |int /g, '')
  const numbers = args.split(', ').filter((arg) => arg !== 'n')
  const all = (test: string): string => numbers.map((arg) => `${test}(${arg})`).join(' && ')
  const wrapper = `#undef ${name}
    ${type} ${name}(${parameters.replaceAll('T', type)}) {
      ${type} result = musl_${name}(${args});
      if (__builtin_expect(__builtin_isfinite(result) && (result != 0 || !(${underflows})), 1)) return result;
      if (__builtin_isnan(result)) { if (${all('!__builtin_isnan')}) errno = EDOM; }
      else if (${all('__builtin_isfinite')}) errno = ERANGE;
      return result;
    }`
  const declaration = `static ${type} musl_${name}(${parameters.replaceAll('T', type)});`
  const folder = REPLACED_BY_WASI.test(file + letter) ? 'wasi/libc-top-half/musl' : 'musl'
  return {
    file: `${folder}/src/math/${file}${letter}.c`,
    prefix: `#define _GNU_SOURCE\n#include <errno.h>\n#include <math.h>\n${declaration}\n#define ${name} musl_${name}\n`,
    suffix: `\n${wrapper}\n`,
  }
}

/** For `double` and `float`, runtime/trigonometry.c has `sin`, `cos` and `tan`, and a patch changes `sqrt`. */
export const MATH_WRAPPERS: readonly MathWrapper[] = [
  ...Object.entries(FUNCTIONS).flatMap(([file, one]) => [
    wrap(file, one, '', 'double'),
    wrap(file, one, 'f', 'float'),
  ]),
  ...Object.entries(WITH_LONG_DOUBLE).map(([file, one]) => wrap(file, one, 'l', 'long double')),
]
