/** The reference BLAS and LAPACK, with their C interfaces. `../blas.ts` replaces the products. */
import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { filesIn } from '../libraries.ts'
import type { LibraryRecipe } from '../recipe.ts'

const LIBRARIES = { blas: [], cblas: [], lapack: [], lapacke: [] }

/** Installs the sources and empty archives. Compiling everything takes a quarter of an hour, so each link compiles what it needs. */
export const LAPACK: LibraryRecipe = {
  name: 'LAPACK',
  version: '3.11.0',
  license: 'BSD-3-Clause',
  duration: 'a few seconds',
  source: {
    debian: 'l/lapack/lapack_3.11.0.orig.tar.gz',
    sha256: '4b9ba79bfd4921ca820e83979db76ab3363155709444a787979e81c22285ffa9',
    upstream: {
      url: 'https://github.com/Reference-LAPACK/lapack/archive/refs/tags/v3.11.0.tar.gz',
      sha256: '4b9ba79bfd4921ca820e83979db76ab3363155709444a787979e81c22285ffa9',
    },
  },
  headers: /^(?:cblas|lapacke?)\.h$/,
  libraries: LIBRARIES,
  async build({ source, prefix }) {
    for (const path of filesIn(source, '{CBLAS,LAPACKE}/include/*.{h,in}'))
      await rename(path, join(prefix, 'include', basename(path).replace('_with_flags.h.in', '.h')))
    await mkdir(join(prefix, 'routines'))
    // A later folder's file replaces an earlier one's.
    for (const folder of [
      'INSTALL',
      'SRC/DEPRECATED',
      'SRC',
      'BLAS/SRC',
      'CBLAS/src',
      'LAPACKE/src',
      'LAPACKE/utils',
    ])
      for (const path of filesIn(source, `${folder}/*.{c,f,F,f90,F90}`))
        await rename(path, join(prefix, 'routines', basename(path).replace('_INT_CPU_TIME', '')))
    // This error handler lets the program continue. xerbla.f stops it.
    await rm(join(prefix, 'routines/xerbla.c'))
    for (const name of Object.keys(LIBRARIES)) await writeFile(join(prefix, `lib/lib${name}.a`), '!<arch>\n')
  },
}

/** Returns the name, without its extension, of the file that defines a symbol. */
export function lapackFileOf(symbol: string): string {
  if (/^(?:CBLAS_CallFromC|RowMajorStrg)$/.test(symbol)) return 'cblas_globals'
  if (/^LAPACKE_[gs]et_nancheck$/.test(symbol)) return 'lapacke_nancheck'
  if (/^(?:cblas|LAPACKE|lapack_make)_/.test(symbol)) return symbol.toLowerCase()
  return (/^_QM(la_[a-z]+)/.exec(symbol) ?? /^(\w+)_$/.exec(symbol))?.[1] ?? ''
}
