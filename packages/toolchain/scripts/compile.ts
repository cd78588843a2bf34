/** Compiles the kernels for the Python runtime. As a script, it updates the checked-in module. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compileBlasSource, TYPES } from '../src/blas.ts'
import { PYTHON_KERNELS } from '../src/python-kernels.ts'
import { findZig, runSetupCommand } from '../src/zig.ts'

/** @throws Error if a kernel depends on the rest of its module */
export async function compilePythonKernels(): Promise<Buffer> {
  const print = (text: string | Uint8Array): void => void process.stderr.write(text)
  const zig = await findZig({ note: (text) => print(`${text}\n`), stdout: print, stderr: print })
  const folder = await mkdtemp(join(tmpdir(), 'askee-kernels-'))
  try {
    for (const type of TYPES) {
      const options = [`-DKERNEL(name)=${type}##name`, '-fvisibility=default', '-S', '-o', `${type}.s`]
      await compileBlasSource(zig, 'kernels.c', type, options, folder)
      const code = await readFile(join(folder, `${type}.s`), 'utf8')
      const dependency = /^\s*(?:call|global\.|\.section\s+\.(?:rodata|data|bss)).*/m.exec(code)
      if (dependency) throw new Error(`a kernel of type ${type} is not self-contained: ${dependency[0]}`)
      await runSetupCommand(
        zig.command,
        ['clang', '--target=wasm32', '-msimd128', '-mcpu=lime1', '-c', `${type}.s`],
        folder,
      )
    }
    const args = ['--no-entry', '--export-dynamic', '--strip-all', ...TYPES.map((type) => `${type}.o`)]
    await runSetupCommand(zig.command, ['wasm-ld', ...args, '-o', 'kernels.wasm'], folder)
    return await readFile(join(folder, 'kernels.wasm'))
  } finally {
    await rm(folder, { recursive: true })
  }
}

if (import.meta.main) await writeFile(PYTHON_KERNELS, await compilePythonKernels())
