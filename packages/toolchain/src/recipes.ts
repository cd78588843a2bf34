/** The libraries that are built on first use. */
import { existsSync } from 'node:fs'
import { copyFile, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { shellQuote } from '@askee/core'
import { NO_LONG_CHECKS } from './checks/module.ts'
import { LAPACK } from './fortran/lapack.ts'
import { filesIn, RUNTIME, resolveCompilerFlags } from './libraries.ts'
import { type LibraryRecipe, libraryPrefix } from './recipe.ts'
import { buildLibrary } from './zig.ts'

const ZLIB: LibraryRecipe = {
  name: 'zlib',
  version: '1.3.1',
  revision: 2,
  license: 'Zlib',
  duration: 'a few seconds',
  // zlib's authors publish to no registry. This package's folder `deps/zlib` is identical to their release.
  source: {
    npm: { name: 'zlib-sync', version: '0.1.10' },
    sha256: 'bd2180fc18426cf464ecab1321bb31a1af81c36b927a28cdb26c3a56f302f2b6',
    select: ['--strip-components=3', 'package/deps/zlib'],
  },
  headers: /^z(?:lib|conf)\.h$/,
  libraries: { z: [] },
  // Without a shell, so that it builds on Windows.
  async build({ zig, source, prefix }) {
    const flags = [...(await resolveCompilerFlags(zig, false)), '-O2', '-DHAVE_UNISTD_H']
    await buildLibrary(zig, source, 'z', filesIn(source, '*.c'), () => flags)
    await rename(join(source, 'libz.a'), join(prefix, 'lib/libz.a'))
    await copyFile(join(source, 'zlib.h'), join(prefix, 'include/zlib.h'))
    // As zlib's configure script does, so that programs and the library agree on the size of file offsets.
    const config = `#define Z_HAVE_UNISTD_H\n${await readFile(join(source, 'zconf.h'))}`
    await writeFile(join(prefix, 'include/zconf.h'), config)
  },
}

const CONFIGURE = './configure --disable-shared --disable-dependency-tracking'
/** These libraries are written for a 32-bit `long` too, and some let it wrap on purpose. */
const CFLAGS = `CFLAGS='-O2 ${NO_LONG_CHECKS}'`
/** Debian's archives lack the manuals, so their folder gets a makefile that does nothing. */
const SKIP_MANUAL = 'mkdir -p doc; echo all: > doc/Makefile.in'
const MAKE = `make LIBTOOL=${shellQuote(`sh ${shellQuote(join(RUNTIME, 'libtool.sh'))}`)}`

export const GSL: LibraryRecipe = {
  name: 'GSL',
  version: '2.7.1',
  license: 'GPL-3.0-or-later',
  duration: 'a few minutes',
  source: {
    debian: 'g/gsl/gsl_2.7.1+dfsg.orig.tar.gz',
    sha256: 'e560d6b9c6e254e46769bbb03583c00ecafbdd51b062c55db23b3b9612868567',
    upstream: {
      url: 'https://ftp.gnu.org/gnu/gsl/gsl-2.7.1.tar.gz',
      sha256: 'dcb0fbd43048832b757ff9942691a8dd70026d5da0ff85601e52687f6deeb34b',
    },
  },
  headers: /^gsl\/gsl_\w+\.h$/,
  libraries: { gsl: ['-lgslcblas'], gslcblas: [] },
  build: ({ shell }) =>
    shell(`${SKIP_MANUAL}
      ${CONFIGURE} --prefix=${shellQuote(libraryPrefix(GSL))} ${CFLAGS}
      ${MAKE} bin_PROGRAMS=
      mkdir "$PREFIX/include/gsl"; cp gsl/*.h "$PREFIX/include/gsl"; cp gsl-config "$PREFIX"
      cp libgsl.la "$PREFIX/lib/libgsl.a"; cp cblas/libgslcblas.la "$PREFIX/lib/libgslcblas.a"`),
}

/** FFTW is built once for each precision. */
function defineFftw(suffix: '' | 'f'): LibraryRecipe {
  return {
    name: `FFTW3${suffix}`,
    version: '3.3.10',
    license: 'GPL-2.0-or-later',
    duration: 'a minute or two',
    source: {
      debian: 'f/fftw3/fftw3_3.3.10.orig.tar.gz',
      sha256: '56c932549852cddcfafdab3820b0200c7742675be92179e59e6215b340e26467',
      upstream: {
        url: 'https://www.fftw.org/fftw-3.3.10.tar.gz',
        sha256: '56c932549852cddcfafdab3820b0200c7742675be92179e59e6215b340e26467',
      },
    },
    ...(suffix === '' && { headers: /^fftw3\.h$/ }),
    libraries: { [`fftw3${suffix}`]: [] },
    // The Fortran wrappers need only the names of the routines, and no Fortran compiler.
    build: ({ shell }) =>
      shell(`${CONFIGURE} --disable-doc --disable-fortran ${suffix && '--enable-float'} ${CFLAGS}
        printf '%s\\n' '#undef DISABLE_FORTRAN' '#define F77_FUNC(name, NAME) name##_' >> config.h
        for folder in kernel simd-support dft rdft reodft api; do ${MAKE} -C $folder; done
        ${MAKE} libfftw3${suffix}.la
        cp api/fftw3.h api/fftw3.f api/fftw3.f03 "$PREFIX/include"; cp libfftw3${suffix}.la "$PREFIX/lib/libfftw3${suffix}.a"`),
  }
}

/** GMP's portable C multiplies two limbs in four parts. WebAssembly has an instruction for the whole product. */
const GMP_MULTIPLICATION =
  '#define umul_ppmm(high, low, a, b) do { unsigned long long p_ = 1ULL * (unsigned long)(a) * (unsigned long)(b); (high) = p_ >> 32; (low) = p_; } while (0)'

const GMP: LibraryRecipe = {
  name: 'GMP',
  version: '6.2.1',
  license: 'LGPL-3.0-or-later OR GPL-2.0-or-later',
  duration: 'a minute or two',
  source: {
    debian: 'g/gmp/gmp_6.2.1+dfsg1.orig.tar.xz',
    sha256: '471b9e463e04362a0124f215afc5f0a4b99caedeeb62634c61bbc12988efa64c',
    upstream: {
      url: 'https://ftp.gnu.org/gnu/gmp/gmp-6.2.1.tar.xz',
      sha256: 'fd4829912cddd12f84181c3451cc752be224643e87fac497b69edddadc49b4f2',
    },
  },
  headers: /^gmp(?:xx)?\.h$/,
  libraries: { gmp: [], gmpxx: ['-lgmp'] },
  // --enable-cxx would build the C++ library, which C programs do not need.
  build: ({ shell }) =>
    shell(`${SKIP_MANUAL}
      ${CONFIGURE} --disable-assembly M4=m4-not-needed ${CFLAGS}
      echo '${GMP_MULTIPLICATION}' >> config.h
      ${MAKE}
      cd cxx; c++ -c ${NO_LONG_CHECKS} -I.. -D__GMP_WITHIN_GMPXX *.cc; ar rcs "$PREFIX/lib/libgmpxx.a" *.o; cd ..
      cp gmp.h gmpxx.h "$PREFIX/include"; cp libgmp.la "$PREFIX/lib/libgmp.a"`),
}

const BOOST: LibraryRecipe = {
  name: 'Boost',
  version: '1.81.0',
  license: 'BSL-1.0',
  duration: 'under a minute',
  source: {
    debian: 'b/boost1.81/boost1.81_1.81.0.orig.tar.xz',
    sha256: '449afecf5ef98edc0a46826cde6af98d1fb95c2e92962fa8c9e3eb1e8a2928ec',
    // Only GNU tar needs an option for patterns.
    select: [...(process.platform === 'linux' ? ['--wildcards'] : []), 'boost/libs/*/include/boost/*'],
    upstream: {
      url: 'https://archives.boost.io/release/1.81.0/source/boost_1_81_0.tar.gz',
      sha256: '205666dea9f6a7cfed87c7a6dfbeb52a2c1b9de55712c9c1a87735d7181452b6',
      select: ['boost_1_81_0/boost'],
    },
  },
  headers: /^boost\//,
  libraries: {},
  // The release has all headers in one folder, and Debian's archive has a folder for each library.
  async build({ shell, source, prefix }) {
    const release = join(source, 'boost_1_81_0/boost')
    if (existsSync(release)) return rename(release, join(prefix, 'include/boost'))
    await shell(
      'for folder in boost/libs/*/include boost/libs/numeric/*/include; do cp -R $folder "$PREFIX"; done',
    )
  },
}

export const RECIPES: readonly LibraryRecipe[] = [
  ZLIB,
  GSL,
  defineFftw(''),
  defineFftw('f'),
  GMP,
  BOOST,
  LAPACK,
]
