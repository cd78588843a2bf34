/**
 * `npm run test:platform -- tutorial`: runs the shell blocks of docs/researchers/tutorial.md word for word in one terminal, and checks
 * what the text claims. It needs Linux, with `script` and `ss`.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseReceivedBytes, SOCKET_STATISTICS_COMMAND } from '../../bench/tcp-bytes.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const REFERENCE_BYTES = 200e6
const TIMEOUT_SECONDS = 1200

const page = readFileSync(join(ROOT, 'docs/researchers/tutorial.md'), 'utf8')
const blocks = [...page.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block = '']) => block)
const directory = mkdtempSync(join(tmpdir(), 'askee-tutorial-'))
const file = (name: string): string => join(directory, name)

/** Returns a shell command that records the agents' process ids and network byte counts after tutorial block `i`. */
const probe = (i: number): string =>
  `jobs -p > '${file(`jobs-${i}`)}'; ${SOCKET_STATISTICS_COMMAND.join(' ')} > '${file(`sockets-${i}`)}'\n`
const prelude = `set -e -o pipefail\ntrap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT\n`
writeFileSync(file('tutorial.sh'), prelude + blocks.map((block, i) => block + probe(i)).join(''))

/** Returns the bytes that each honest volunteer had received after the tutorial block that contains `text`. */
function receivedAfter(text: string): number[] {
  const i = blocks.findIndex((block) => block.includes(text))
  const volunteers = readFileSync(file(`jobs-${i}`), 'utf8')
    .split('\n')
    .slice(1, 3)
  return volunteers.map((pid) => parseReceivedBytes(readFileSync(file(`sockets-${i}`), 'utf8'), Number(pid)))
}

try {
  const command = `timeout --foreground ${TIMEOUT_SECONDS} bash '${file('tutorial.sh')}'`
  const terminal = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], {
    cwd: ROOT,
    env: { ...process.env, TMPDIR: directory, NO_COLOR: '1' },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  let [screen, answered] = ['', 0]
  terminal.stdout.setEncoding('utf8').on('data', (text: string) => {
    process.stdout.write(text)
    screen += text
    for (const asked = screen.match(/Type yes to grant/g)?.length ?? 0; answered < asked; answered++)
      terminal.stdin.write('yes\n')
  })
  assert.equal(await new Promise((resolve) => terminal.once('close', resolve)), 0, 'a command failed')
  assert.equal(answered, 3)
  assert.match(screen, /all mutations found/)
  const [first, second] = [receivedAfter('--output-dir results'), receivedAfter('--output-dir first-reads')]
  const later = second.map((bytes, i) => bytes - (first[i] as number))
  process.stdout.write(
    `\nBytes received by the honest volunteers: ${first.join(', ')}; then ${later.join(', ')}\n`,
  )
  // A busy machine seems to be a slow line, on which pieces are compressed, at best to two bits a base.
  for (const bytes of first)
    assert.ok(bytes > REFERENCE_BYTES / 4 && bytes < 1.1 * REFERENCE_BYTES, 'one copy each')
  // The reads of the second campaign have 2 MB.
  for (const bytes of later) assert.ok(Math.abs(bytes) < 0.02 * REFERENCE_BYTES, 'no second copy')
  const stored = [...screen.matchAll(/^storage +([\d.]+) of/gm)].map(([, megabytes]) => Number(megabytes))
  assert.deepEqual(
    stored.map((megabytes) => Math.round(megabytes / 200)),
    [1, 0],
    'cached, then erased',
  )
} finally {
  rmSync(directory, { recursive: true, force: true })
}
