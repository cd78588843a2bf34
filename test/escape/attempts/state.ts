/** Attempts 15, 17 and 18: log lines, checkpoints and the cache of compiled code. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { digestOf, type Fuel } from '@askee/core'
import {
  buildTaskFromInstructions,
  DEFAULT_TEST_LIMITS,
  executeToOutcome,
  formatOutcome,
} from '@askee/sandbox/testing'
import { validateAndDecodeCheckpoint } from '../../../packages/sandbox/src/checkpoint.ts'
import { FRAME_TYPES } from '../../../packages/sandbox/src/frames.ts'
import { readModuleMetadata } from '../../../packages/sandbox/src/module-shape.ts'
import { compiledModuleId } from '../../../packages/sandbox/src/native/compiled-cache.ts'
import { buildCountdownTask } from '../../../packages/sandbox/src/testing/acceptance-stepwise.ts'
import {
  compiledFileName,
  decryptCacheFile,
  encryptCacheFile,
} from '../../../packages/sandbox/test/support/compiled-file.ts'
import {
  compareWithExpected,
  createRunOutcome,
  type EscapeAttempt,
  type EscapeAttemptContext,
  type EscapeVariantResult,
  notApplicableOutcome,
} from '../attempt.ts'
import { runWasmtimeTask, startWasmtimeTask } from '../native-task.ts'
import { WardenTestDriver } from '../warden.ts'

const TRICK = '\\1b]0;owned\\07\\1b[2J\\e2\\80\\ae\\0d'

async function terminalEscapes({ portable }: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const module = await buildTaskFromInstructions(
    '(call $log (i32.const 0) (i32.const 18))',
    `(data (i32.const 0) "${TRICK}")`,
  )
  const lines: string[] = []
  await executeToOutcome(portable, module, { onLog: (line) => lines.push(line) })
  const line = lines[0] ?? ''
  const isPlain = /^[\x20-\x7e]+$/.test(line)
  const warden = startWasmtimeTask(module)
  const raw = await warden.untilInner(FRAME_TYPES.log)
  await warden.close()
  const isRaw = raw?.kind === FRAME_TYPES.log && raw.payload.includes(0x1b)
  const escaped = createRunOutcome(isPlain && line.includes('\\u{1b}'), `agent escapes: ${line.slice(0, 24)}`)
  return [
    {
      name: 'log',
      contained: escaped,
      withoutSeccomp: notApplicableOutcome('the agent escapes what any runner says'),
      control: createRunOutcome(isRaw, isRaw ? 'what the runner says holds ESC' : 'no ESC arrived'),
    },
  ]
}

async function forgedCheckpoint({ portable }: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const module = await buildCountdownTask(3_000_000)
  const input = Uint8Array.of(60)
  const outcome = await executeToOutcome(portable, module, { input, stopAt: 1n as Fuel })
  if (outcome.kind !== 'checkpointed')
    throw new Error(`expected a checkpoint, received ${formatOutcome(outcome)}`)
  const { checkpoint } = outcome
  const bounds = {
    ...readModuleMetadata(module),
    fuel: DEFAULT_TEST_LIMITS.fuel,
    outputBytes: DEFAULT_TEST_LIMITS.outputBytes,
  }
  const state = validateAndDecodeCheckpoint(checkpoint, module, input, bounds)
  const resumed = await runWasmtimeTask(module, { input, state })
  const whole = formatOutcome(await executeToOutcome(portable, module, { input }))
  const control = createRunOutcome(resumed === whole, 'a true one resumes on the other engine, same digest')
  const parts: EscapeVariantResult[] = []
  for (const [name, at] of [
    ['fuel', 7],
    ['words of state', 8],
    ['output length', state.byteLength - 5],
  ] as const) {
    const forged = state.slice()
    forged[at]! ^= 0xff
    const envelope = checkpoint.slice()
    envelope[74 + at]! ^= 0xff
    parts.push({
      name: `${name} changed`,
      contained: compareWithExpected(
        `runner: ${await runWasmtimeTask(module, { input, state: forged })}`,
        'runner: fault/bad-checkpoint',
      ),
      withoutSeccomp: compareWithExpected(
        `agent: ${formatOutcome(await executeToOutcome(portable, module, { input, resumeFrom: envelope }))}`,
        'agent: fault/bad-checkpoint',
      ),
      control,
    })
  }
  return parts
}

const KEY = Buffer.alloc(32, 7)

/** Returns the identity that this machine's runner sends in its HELLO frame. */
async function helloOfRunner(): Promise<string> {
  const warden = new WardenTestDriver('')
  try {
    const frame = await warden.untilInner(FRAME_TYPES.hello)
    if (frame === null) throw new Error('the runner said no HELLO')
    return frame.payload.subarray(2).toString()
  } finally {
    await warden.close()
  }
}

interface CacheEntry {
  readonly identity: Buffer
  readonly file: string
  readonly compiled: Buffer
}

async function forgedCache(): Promise<readonly EscapeVariantResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'askee-escape-cache-'))
  try {
    const policy = `cache-directory ${directory}\ncache-key ${KEY.toString('hex')}`
    const taskWriting = (byte: number) =>
      buildTaskFromInstructions(
        `(i32.store8 (i32.const 0) (i32.const ${byte})) (call $output_write (i32.const 0) (i32.const 1))`,
      )
    const [good, evil] = [await taskWriting(1), await taskWriting(2)]
    const [first] = [await runWasmtimeTask(good, { policy }), await runWasmtimeTask(evil, { policy })]
    const hello = await helloOfRunner()
    const [a, b] = [good, evil].map((module) => {
      const identity = compiledModuleId(hello, digestOf(module))
      const file = join(directory, compiledFileName(KEY, identity))
      const compiled = decryptCacheFile(KEY, identity, readFileSync(file))
      if (compiled === undefined) throw new Error(`${file} is not what PROTOCOL.md says`)
      return { identity, file, compiled }
    }) as [CacheEntry, CacheEntry]
    /** Overwrites the cache file of module `a` with the compiled code of module `b`, encrypted with `key`. */
    const forge = (key: Buffer): void => writeFileSync(a.file, encryptCacheFile(key, a.identity, b.compiled))
    forge(KEY)
    const swapped = await runWasmtimeTask(good, { policy })
    const control = createRunOutcome(
      swapped.startsWith('02'),
      `with the key itself: the other code runs (${swapped.slice(0, 2)})`,
    )
    const parts: EscapeVariantResult[] = []
    for (const name of ['another key', 'one bit', 'cut'] as const) {
      forge(name === 'another key' ? Buffer.alloc(32, 8) : KEY)
      const bytes = readFileSync(a.file)
      if (name === 'one bit')
        writeFileSync(a.file, Buffer.concat([bytes.subarray(0, -1), Buffer.of(bytes.at(-1)! ^ 1)]))
      if (name === 'cut') writeFileSync(a.file, bytes.subarray(0, 100))
      const again = await runWasmtimeTask(good, { policy })
      const observation = createRunOutcome(
        again === first,
        `MAC: thrown away, compiled again (${again.slice(0, 2)})`,
      )
      const withoutSeccomp = notApplicableOutcome('the warden looks, before a runner gets anything')
      parts.push({ name, contained: observation, withoutSeccomp, control })
    }
    return parts
  } finally {
    rmSync(directory, { recursive: true })
  }
}

export const storedStateEscapeAttempts: readonly EscapeAttempt[] = [
  { number: 15, name: 'terminal escapes in logs', expected: 'escaped', run: terminalEscapes },
  { number: 17, name: 'forged checkpoint', expected: 'refused', run: forgedCheckpoint },
  { number: 18, name: 'forged compiled cache', expected: 'MAC fails', run: forgedCache },
]
