import { accessSync, constants, existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findPlatformPackage, platformPackageName } from './shipped.ts'

/** Paths of the warden and runner binaries, which are built from native-sandbox/. */
export interface NativeBinaries {
  readonly warden: string
  readonly runner: string
}

/** Why native containment is unavailable. If only the runner is missing, `wardenAlone` is the warden, which can sandbox V8. */
export interface MissingNativeBinaries {
  readonly missing: string
  readonly wardenAlone?: string
}

/** Locations that are searched for the native binaries. */
export interface NativeSearchPaths {
  /** Directory of locally built binaries. */
  readonly built: string
  /** The file from which the optional package `@askee/native-<platform>-<arch>` is resolved, by the rules of `require`. */
  readonly shippedBeside: string | URL
}

/** Environment variable for the directory of the two binaries. If it is set, no other location is searched. */
export const NATIVE_DIRECTORY_VARIABLE = 'ASKEE_NATIVE_DIR'
const ROOT = fileURLToPath(new URL('../../../../', import.meta.url))
/** Directory of the binaries that are bundled in the `askee` package. It exists only for the platform that made the package. */
const PACKED = join(ROOT, 'native', `${process.platform}-${process.arch}`)
/** Instructions for building the binaries, shown when they are missing. */
const BUILD = existsSync(PACKED)
  ? 'pack Askee again, after npm run build:native in its checkout'
  : 'npm run build:native'
const HERE: NativeSearchPaths = {
  built: existsSync(PACKED) ? PACKED : join(ROOT, 'native-sandbox/target/release'),
  shippedBeside: import.meta.url,
}

/**
 * Finds the warden and runner binaries. If `ASKEE_NATIVE_DIR` is set, only that directory is searched. Otherwise the binaries
 * that `node scripts/build-native.ts` built are preferred. The fallback is the optional package
 * `@askee/native-<platform>-<arch>`, which must be intact and have the same version as Askee.
 */
export function locateNativeBinaries(
  environment: Readonly<Record<string, string | undefined>> = process.env,
  places: NativeSearchPaths = HERE,
): NativeBinaries | MissingNativeBinaries {
  const named = environment[NATIVE_DIRECTORY_VARIABLE]
  if (named !== undefined) {
    return binariesIn(named) ?? { missing: `${NATIVE_DIRECTORY_VARIABLE} is ${named}, which lacks them` }
  }
  const built = binariesIn(places.built)
  if (built !== null) return built
  const shipped = findPlatformPackage(places.shippedBeside)
  const name = platformPackageName()
  if (shipped === null)
    return { missing: `nothing was built (${BUILD}), and the package ${name} is not installed` }
  if (typeof shipped !== 'string') return shipped
  return binariesIn(shipped) ?? { missing: `${name} has programs that cannot be run; install it again` }
}

function binariesIn(folder: string): NativeBinaries | MissingNativeBinaries | null {
  const suffix = process.platform === 'win32' ? '.exe' : ''
  const warden = join(folder, `askee-warden${suffix}`)
  const runner = join(folder, `askee-runner${suffix}`)
  if (!isProgram(warden)) return null
  if (!isProgram(runner)) return { missing: `wasmtime was not built: ${BUILD}`, wardenAlone: warden }
  return { warden, runner }
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
