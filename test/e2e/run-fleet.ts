import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { compileNativeAndWasi, runNative } from '../../packages/wasi/test/programs/compile.ts'
import { askee, type FinishedCommand } from './askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from './mesh.ts'

export const RUN_COMMAND_TIMEOUT_MS = 600_000

export const SAMPLE_TEXT_FILES: Readonly<Record<string, string>> = {
  'one.txt': 'to be or not to be\n',
  'two words & more.txt': 'that is the question\r\nwhether it is nobler\n',
  'größe.txt': '',
}

/** A researcher who uses `askee run` on a folder of texts, and consenting volunteers. */
export class RunCommandFixture {
  readonly folder = mkdtempSync(join(tmpdir(), 'askee-run-test-'))
  readonly requester: InProcessAgent
  readonly #mesh: AgentMeshFixture

  private constructor(mesh: AgentMeshFixture, requester: InProcessAgent) {
    this.#mesh = mesh
    this.requester = requester
    mkdirSync(join(this.folder, 'texts'))
    for (const [name, text] of Object.entries(SAMPLE_TEXT_FILES))
      writeFileSync(join(this.folder, 'texts', name), text)
  }

  /** @param liars number of cheating nodes, which all return the same wrong results */
  static async start(honest: number, liars: number): Promise<RunCommandFixture> {
    const mesh = new AgentMeshFixture()
    const requester = await mesh.host('requester', [], { executor: 'portable' })
    for (let i = 0; i < honest + liars; i++) {
      const at = [`worker-${i}`, requester.addresses] as const
      const worker = i < liars ? mesh.hostLiar(...at) : mesh.host(...at, { executor: 'portable' })
      await grantTestConsent(await worker, requester)
    }
    const met = async (): Promise<boolean> =>
      (await requester.client.status()).peers.length === honest + liars
    await waitForCondition('all have met the requester', met)
    return new RunCommandFixture(mesh, requester)
  }

  /** Runs `askee run` with these arguments. */
  run(...words: readonly string[]): Promise<FinishedCommand> {
    const from = ['--data', join(this.#mesh.directory, 'requester'), '--purpose', TEST_CONSENT_PURPOSE]
    return askee(['run', ...from, ...words])
  }

  /**
   * Runs a program from packages/wasi/test/programs on each text, and compares its output with a native run.
   *
   * @returns the arguments passed to `askee run`, or undefined if the compiler for the program's language is missing
   */
  async compareWithNative(
    source: string,
    ...more: readonly string[]
  ): Promise<readonly string[] | undefined> {
    const programs = compileNativeAndWasi(source)
    if (programs === undefined) return undefined
    const program = join(this.folder, `${source}.wasm`)
    writeFileSync(program, programs.wasi)
    const out = join(this.folder, `out of ${source}`)
    const texts = join(this.folder, 'texts/*.txt')
    const words = [program, '--each', texts, '--output-dir', out, ...more, '--', '{}']
    const run = await this.run(...words)
    expect(run, run.stderr).toMatchObject({ code: 0 })
    for (const [name, text] of Object.entries(SAMPLE_TEXT_FILES)) {
      const files = [{ path: name, bytes: Buffer.from(text) }]
      const started = { args: [name], stdin: Buffer.from(''), files, env: {} }
      const native = runNative(programs.native, started)
      expect(readFileSync(join(out, `${name}.out`))).toEqual(native.stdout)
      for (const { path, bytes } of native.files)
        expect(readFileSync(join(out, `${name}.files`, path))).toEqual(bytes)
    }
    programs.remove()
    return words
  }

  async stop(): Promise<void> {
    await this.#mesh.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }
}
