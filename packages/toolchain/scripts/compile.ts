/** Compiles what Askee adds to the Python runtime. As a script, it updates the checked-in files. */
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileBlasSource, TYPES } from '../src/blas.ts'
import { PYTHON_INTEGERS, PYTHON_KERNELS } from '../src/python-kernels.ts'
import { findZig, runSetupCommand, type ZigInstallation } from '../src/zig.ts'

const TARGET = ['--target=wasm32', '-msimd128', '-mcpu=lime1']

function findCompiler(): Promise<ZigInstallation> {
  const print = (text: string | Uint8Array): void => void process.stderr.write(text)
  return findZig({ note: (text) => print(`${text}\n`), stdout: print, stderr: print })
}

/** @throws Error if a kernel depends on the rest of its module */
export async function compilePythonKernels(): Promise<Buffer> {
  const zig = await findCompiler()
  await using folder = await mkdtempDisposable(join(tmpdir(), 'askee-kernels-'))
  for (const type of TYPES) {
    const options = [`-DKERNEL(name)=${type}##name`, '-fvisibility=default', '-S', '-o', `${type}.s`]
    await compileBlasSource(zig, 'kernels.c', type, options, folder.path)
    const code = await readFile(join(folder.path, `${type}.s`), 'utf8')
    const dependency = /^\s*(?:call|global\.|\.section\s+\.(?:rodata|data|bss)).*/m.exec(code)
    if (dependency) throw new Error(`a kernel of type ${type} is not self-contained: ${dependency[0]}`)
    await runSetupCommand(zig.command, ['clang', ...TARGET, '-c', `${type}.s`], folder.path)
  }
  const args = ['--no-entry', '--export-dynamic', '--strip-all', ...TYPES.map((type) => `${type}.o`)]
  await runSetupCommand(zig.command, ['wasm-ld', ...args, '-o', 'kernels.wasm'], folder.path)
  return await readFile(join(folder.path, 'kernels.wasm'))
}

export async function compilePythonIntegers(): Promise<Buffer> {
  const zig = await findCompiler()
  await using folder = await mkdtempDisposable(join(tmpdir(), 'askee-integers-'))
  const object = join(folder.path, 'integers.o')
  const language = ['-std=gnu23', '-ffreestanding', '-fno-strict-aliasing', '-Wall', '-Werror']
  const args = ['clang', ...TARGET, ...language, '-O2', '-isystem', join(zig.lib, 'include')]
  const sources = fileURLToPath(new URL('../runtime/python', import.meta.url))
  await runSetupCommand(zig.command, [...args, '-c', 'integers.c', '-o', object], sources)
  return await readFile(object)
}

if (import.meta.main) {
  await writeFile(PYTHON_KERNELS, await compilePythonKernels())
  await writeFile(PYTHON_INTEGERS, await compilePythonIntegers())
}
