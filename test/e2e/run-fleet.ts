import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { compileBoth, runNative } from '../../packages/wasi/test/programs/compile.ts'
import { askee, type Ended } from './askee.ts'
import { grant, type HostedAgent, PURPOSE, TestMesh, until } from './mesh.ts'

export const PATIENCE = 600_000

export const TEXTS: Readonly<Record<string, string>> = {
  'one.txt': 'to be or not to be\n',
  'two words & more.txt': 'that is the question\r\nwhether it is nobler\n',
  'größe.txt': '',
}

/** A researcher who uses `askee run` on a folder of texts, and consenting volunteers. */
export class RunFleet {
  readonly folder = mkdtempSync(join(tmpdir(), 'askee-run-test-'))
  readonly requester: HostedAgent
  readonly #mesh: TestMesh

  private constructor(mesh: TestMesh, requester: HostedAgent) {
    this.#mesh = mesh
    this.requester = requester
    mkdirSync(join(this.folder, 'texts'))
    for (const [name, text] of Object.entries(TEXTS)) writeFileSync(join(this.folder, 'texts', name), text)
  }

  /** @param liars number of cheating nodes, which all return the same wrong results */
  static async start(honest: number, liars: number): Promise<RunFleet> {
    const mesh = new TestMesh()
    const requester = await mesh.host('requester', [], { executor: 'portable' })
    for (let i = 0; i < honest + liars; i++) {
      const at = [`worker-${i}`, requester.addresses] as const
      const worker = i < liars ? mesh.hostLiar(...at) : mesh.host(...at, { executor: 'portable' })
      await grant(await worker, requester)
    }
    const met = async (): Promise<boolean> =>
      (await requester.client.status()).peers.length === honest + liars
    await until('all have met the requester', met)
    return new RunFleet(mesh, requester)
  }

  /** Runs `askee run` with these arguments. */
  run(...words: readonly string[]): Promise<Ended> {
    const from = ['--data', join(this.#mesh.directory, 'requester'), '--purpose', PURPOSE]
    return askee(['run', ...from, ...words])
  }

  /**
   * Runs a program from packages/wasi/test/programs on each text, and compares its output with a native run.
   *
   * @returns the arguments used, or undefined if its compiler is missing
   */
  async compareWithNative(
    source: string,
    ...more: readonly string[]
  ): Promise<readonly string[] | undefined> {
    const programs = compileBoth(source)
    if (programs === undefined) return undefined
    const program = join(this.folder, `${source}.wasm`)
    writeFileSync(program, programs.wasi)
    const out = join(this.folder, `out of ${source}`)
    const texts = join(this.folder, 'texts/*.txt')
    const words = [program, '--each', texts, '--output-dir', out, ...more, '--', '{}']
    const run = await this.run(...words)
    expect(run, run.stderr).toMatchObject({ code: 0 })
    for (const [name, text] of Object.entries(TEXTS)) {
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
