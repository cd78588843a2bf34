import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative, sep } from 'node:path'
import type { Command } from 'commander'
import { onTestFinished, vi } from 'vitest'
import { runProgramCommand } from '../src/commands/jobs/run.ts'
import { printNote } from '../src/terminal/output.ts'
import { MockAgent } from './mock-agent.ts'

/** A WASI program that prints its arguments. */
export const ARGUMENT_PRINTER_PROGRAM = Buffer.from(
  'AGFzbQEAAAABEgNgAn9/AX9gBH9/f38Bf2AAAAJtAxZ3YXNpX3NuYXBzaG90X3ByZXZpZXcxDmFyZ3Nfc2l6ZXNfZ2V0AAAWd2FzaV9zbmFwc2hvdF9wcmV2aWV3MQhhcmdzX2dldAAAFndhc2lfc25hcHNob3RfcHJldmlldzEIZmRfd3JpdGUAAQMCAQIFBAEBAQEHEwIGbWVtb3J5AgAGX3N0YXJ0AAMKJgEkAEEIQQQQABpBEEGACBABGkEAQYAINgIAQQFBAEEBQQgQAhoL',
  'base64',
)

/** Returns `ARGUMENT_PRINTER_PROGRAM` without a declared memory maximum. */
export function programWithoutMemoryMaximum(): Uint8Array {
  return Buffer.from(ARGUMENT_PRINTER_PROGRAM.toString('hex').replace('050401010101', '0503010001'), 'hex')
}

/** A folder with a program and a mock agent, for one test. The test file must mock `terminal/output.ts`. */
export async function createResearcherFixture(files: Readonly<Record<string, string>> = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'askee-run-'))
  const at = (name: string): string => join(directory, name)
  const write = (name: string, content: string | Uint8Array): void => {
    mkdirSync(dirname(at(name)), { recursive: true })
    writeFileSync(at(name), content)
  }
  for (const [name, content] of Object.entries({ 'p.wasm': ARGUMENT_PRINTER_PROGRAM, ...files }))
    write(name, content)
  const agent = new MockAgent()
  await agent.listen(at('control.sock'))
  onTestFinished(() => {
    agent.close()
    rmSync(directory, { recursive: true })
  })
  /** Runs a command in this process. */
  const call = async (command: Command, ...words: string[]): Promise<{ code: unknown; notes: string }> => {
    vi.mocked(printNote).mockClear()
    command.exitOverride().configureOutput({ writeErr: () => undefined })
    await command.parseAsync([at('p.wasm'), '--data', directory, ...words], { from: 'user' })
    const code = process.exitCode ?? 0
    process.exitCode = undefined
    return { code, notes: vi.mocked(printNote).mock.calls.join('\n') }
  }
  const run = (inputs: readonly string[], ...words: string[]) =>
    call(runProgramCommand(), '--each', ...inputs.map(at), '--output-dir', at('out'), ...words)
  /** The visible files of the output folder, with their content, except `results.csv`. */
  const results = (): Record<string, string> =>
    Object.fromEntries(
      readdirSync(at('out'), { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile() && !entry.name.startsWith('.') && entry.name !== 'results.csv')
        .map(({ parentPath, name }) => join(parentPath, name))
        .map((path) => [relative(at('out'), path).replaceAll(sep, '/'), readFileSync(path, 'utf8')]),
    )
  return { at, write, agent, call, run, results }
}

/** Blanks the two fields of each task's header that are fresh in every run. */
export function withoutSeedsAndDates(request: object | undefined): Record<string, unknown> {
  const { inputs } = request as { inputs: { base64: string }[] }
  const blanked = inputs.map(({ base64 }) => Buffer.from(base64, 'base64').fill(0, 4, 12).fill(0, 48, 56))
  return { ...request, inputs: blanked.map((input) => input.toString('hex')) }
}
