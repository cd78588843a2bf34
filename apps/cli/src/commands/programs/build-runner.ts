/** Runs the programs that a build starts, such as the tests of a configure script, in the sandbox of a task. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, posix, resolve } from 'node:path'
import { readModule, SYSTEM_COMPONENTS, toExecutionLimits, tryStat } from '@askee/jobs'
import { assembleSharedData, createPortableExecutor, type SharedImageReader } from '@askee/sandbox'
import type { ProgramRunner } from '@askee/toolchain'
import { computeImageLayout, decodeProgramOutput, encodeProgramInput, prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'

const LIMITS = toExecutionLimits({ memoryMb: 2048, outputKb: 1 << 20, wallSeconds: 3600 })
/** As after `abort`. */
const TRAP_EXIT_CODE = 134

/** The program can read the files in the current folder and those that its arguments name. The files that it creates are saved. */
export const runBuildProgram: ProgramRunner = async ([path = '', ...given], stdin, report) => {
  const { memoryBytes } = LIMITS
  const task = await prepareTask(await readModule(path), { memoryBytes, input: 'described', shared: true })
  const module = instrument(task.module, { maxMemoryBytes: memoryBytes }).bytes
  const args = given.map((arg) => arg.replace(`${process.cwd()}/`, ''))
  const input = encodeProgramInput({ args: [basename(path), ...args], stdin, seed: new Uint8Array(8) })
  const request = { module, input, limits: LIMITS, shared: createImage([...readdirSync('.'), ...args]) }
  // A spare process would cost as much as the run itself.
  const executor = createPortableExecutor(SYSTEM_COMPONENTS, { niceness: 0, spares: 0 })
  await executor.start()
  const running = executor.execute(request).then((execution) => execution.outcome)
  const outcome = await running.finally(() => executor.stop())
  if (outcome.kind !== 'completed') {
    report.note(`askee: cannot run ${path}: ${outcome.kind === 'fault' ? outcome.message : outcome.kind}`)
    return TRAP_EXIT_CODE
  }
  const { stdout, stderr, files, exitCode } = decodeProgramOutput(outcome.result.output)
  report.stdout(stdout)
  report.stderr(stderr)
  for (const file of files) {
    mkdirSync(dirname(file.path), { recursive: true })
    writeFileSync(file.path, file.bytes)
  }
  if (exitCode === null) report.note(`askee: ${path} crashed: ${outcome.result.trap}`)
  return exitCode ?? TRAP_EXIT_CODE
}

function createImage(names: readonly string[]): SharedImageReader {
  // A task's working directory is also its root, so `../a` and `/a` are both `a`.
  const sources = new Map(names.map((name) => [posix.resolve('/', name).slice(1), resolve(name)]))
  const files = [...sources].flatMap(([path, source]) => {
    const found = tryStat(source)
    return found?.isFile() && !path.includes('\\') ? [{ path, source, size: found.size }] : []
  })
  const { index, offsets, size } = computeImageLayout(files)
  const parts = files.map((file, i) => ({ offset: offsets[i] ?? 0, path: file.source, size: file.size }))
  return assembleSharedData(size, [{ offset: 0, bytes: index }, ...parts])
}
