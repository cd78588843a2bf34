/** The commands and environment variables that make a build system compile for tasks. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { shellQuote } from '@askee/core'
import { ensureCachedFolder } from '../cache.ts'
import { RUNTIME } from '../libraries.ts'
import { libraryPrefix } from '../recipe.ts'
import { GSL, RECIPES } from '../recipes.ts'
import type { ZigInstallation } from '../zig.ts'
import { describeCmakePackage } from './cmake-package.ts'

/** The commands that are forwarded to a worker, by the worker's tool. Makefiles often name the native compiler. */
const FORWARDED = {
  cc: ['askee-cc', 'cc', 'gcc', 'clang'],
  'c++': ['askee-c++', 'c++', 'g++', 'clang++'],
  f77: ['askee-f77', 'f77', 'g77'],
  fc: ['askee-fc', 'f95', 'gfortran'],
  provide: ['askee-provide'],
  run: ['askee-run'],
} as const

export type BuildTool = keyof typeof FORWARDED

const MESON_COMMANDS =
  'configure|dist|install|introspect|init|test|wrap|subprojects|rewrite|compile|devenv|env2mfile|reprotest|format|fmt|help|--internal|-v|--version|-h|--help'

/** The client's side of a call; `worker.ts` has the other. It is a shell script, because Node would start slower than clang. */
function forwardingScript(tool: string): string {
  const askee = [process.execPath, '--disable-sigusr1', process.argv[1] as string].map(shellQuote).join(' ')
  const readsInput =
    tool === 'run'
      ? 'if [ -f /dev/stdin ] || [ -p /dev/stdin ]; then cat; fi > "$call.in"'
      : 'case " $* " in *" - "*) cat > "$call.in" ;; esac'
  return `kill -0 "$ASKEE_BUILD_PID" 2> /dev/null || exec ${askee} build "$0" "$@"
call=$ASKEE_BUILD/$$
{ printf '%s\\0' ${tool} "$PWD" $# "$@" && env -0; } > "$call" && mkfifo "$call.exit" || exit
${readsInput}
exec 9<> "$call.exit"
echo $$ > "$ASKEE_BUILD/calls"
read -r code <&9
[ ! -s "$call.out" ] || cat "$call.out"
[ ! -s "$call.err" ] || cat "$call.err" >&2
exit "$code"`
}

/** Returns the folder with the commands. It is in the cache, because configured projects record its path. */
export function ensureBuildTools(zig: ZigInstallation, fortran: 'f77' | 'fc'): Promise<string> {
  const host = (name: string): string =>
    `"$(PATH=$ASKEE_HOST_PATH; command -v ${name} || echo /usr/bin/${name})"`
  const scripts = {
    ...Object.fromEntries(
      Object.entries(FORWARDED).flatMap(([tool, names]) =>
        names.map((name) => [name, forwardingScript(tool === 'fc' ? fortran : tool)]),
      ),
    ),
    ar: `exec ${shellQuote(zig.command)} ar "$@"`,
    ranlib: `exec ${shellQuote(zig.command)} ranlib "$@"`,
    strip: '',
    'gsl-config': `"\${0%/*}/askee-provide" gsl && exec sh ${shellQuote(join(libraryPrefix(GSL), 'gsl-config'))} "$@"`,
    'pkg-config': `"\${0%/*}/askee-provide" "$@" && exec ${host('pkg-config')} "$@"`,
    meson: `case $1 in ${MESON_COMMANDS}) ;; *) set -- "$@" --cross-file "\${0%/*}/meson.ini" ;; esac\nexec ${host('meson')} "$@"`,
  }
  const files: Record<string, string> = Object.assign(
    { 'meson.ini': MESON_CROSS_FILE },
    ...RECIPES.map(describeCmakePackage),
  )
  const hash = createHash('sha256').update(JSON.stringify([scripts, files]))
  return ensureCachedFolder(`askee-build-${hash.digest('hex').slice(0, 12)}`, async (folder) => {
    for (const [name, script] of Object.entries(scripts))
      await writeFile(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
  })
}

/** The compilers come from the environment. */
const MESON_CROSS_FILE = `[host_machine]
system = 'wasi'
cpu_family = 'wasm32'
cpu = 'wasm32'
endian = 'little'
[properties]
needs_exe_wrapper = false
[built-in options]
default_library = 'static'
`

/** Returns this process's environment, changed for a build with the commands in the folder `tools`. */
export function createBuildEnvironment(tools: string): NodeJS.ProcessEnv {
  const { env } = process
  const hostPath = env.ASKEE_HOST_PATH ?? env.PATH ?? ''
  const findOnHost = (name: string): string | undefined =>
    hostPath
      .split(delimiter)
      .map((folder) => join(folder, name))
      .find(existsSync)
  // Build systems split these variables at spaces.
  const tool = (name: string): string => (/\s/.test(tools) ? name : join(tools, name))
  const prefixes = RECIPES.map(libraryPrefix)
  return {
    ...env,
    ASKEE_HOST_PATH: hostPath,
    ASKEE_BUILD_RUN: join(tools, 'askee-run'),
    PATH: [tools, env.PATH].join(delimiter),
    ...{ CC: tool('askee-cc'), CXX: tool('askee-c++'), AR: tool('ar'), RANLIB: tool('ranlib') },
    ...{ FC: tool('askee-fc'), F90: tool('askee-fc'), F77: tool('askee-fc'), STRIP: tool('strip') },
    ...{ CC_FOR_BUILD: findOnHost('cc'), CXX_FOR_BUILD: findOnHost('c++') },
    // As `--host=none`, which even old configure scripts know: no assembly, and no shared libraries. They still run their tests.
    host_alias: 'none',
    build_alias: undefined,
    PKG_CONFIG: findOnHost('pkg-config') && tool('pkg-config'),
    PKG_CONFIG_LIBDIR: prefixes.map((prefix) => join(prefix, 'lib/pkgconfig')).join(delimiter),
    CMAKE_TOOLCHAIN_FILE: join(RUNTIME, 'cmake/toolchain.cmake'),
    CMAKE_PREFIX_PATH: [env.CMAKE_PREFIX_PATH ?? [], tools, prefixes].flat().join(delimiter),
  }
}
