/**
 * `npx node test/bench/times.ts [ID…]`: runs the tests that record a time, one at a time, and checks the worst figure of each against its limit.
 * It needs an idle machine, and what those tests need.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatFigure } from './measure.ts'
import { type RecordedFigure, TIME_LIMITS } from './record-figure.ts'

const full = (file: string): string[] => ['test:soak', '--', file, '-t']

/** The npm script that records each figure. A last argument `-t` is followed by the figure's id, which selects the test. */
const SCRIPTS: Readonly<Record<RecordedFigure['id'], readonly string[]>> = {
  'DSK-3': ['test:platform', '--', 'tab', 'visit', '-t'],
  'M-29': full('app/tray'),
  'GOV-6': full('idle/interference'),
  'NET-4': full('network/internet'),
  'NET-5': full('network/internet'),
  'GOV-2': ['test:platform', '--', 'windows', 'app'],
}

const known = Object.keys(SCRIPTS) as RecordedFigure['id'][]
const selected = process.argv.slice(2)
const unknown = selected.find((id) => !Object.hasOwn(SCRIPTS, id))
if (unknown !== undefined) throw new Error(`expected any of ${known.join(', ')}, received ${unknown}`)

const folder = mkdtempSync(join(tmpdir(), 'askee-times-'))
const file = join(folder, 'figures.jsonl')
for (const id of known.filter((one) => selected.length === 0 || selected.includes(one))) {
  writeFileSync(file, '')
  const args = SCRIPTS[id].flatMap((arg) => (arg === '-t' ? [arg, id] : arg))
  const env = { ...process.env, ASKEE_FIGURES: file }
  const { status } = spawnSync('npm', ['run', ...args], { env, stdio: ['ignore', 2, 2] })
  const figures: RecordedFigure[] = (readFileSync(file, 'utf8').match(/.+/g) ?? []).map((line) =>
    JSON.parse(line),
  )
  const values = figures.filter((figure) => figure.id === id).map(({ value }) => value)
  const { what, unit, limit } = TIME_LIMITS[id]
  const worst = Math.max(...values)
  const isMeasured = status === 0 && values.length > 0
  const outcome = isMeasured ? `${formatFigure(worst)} ${unit} (limit ${limit})` : 'not measured'
  const hasPassed = isMeasured && worst < limit
  console.log(`${id} ${what}: ${outcome}${hasPassed ? '' : ', MISSED'}`)
  if (!hasPassed) process.exitCode = 1
}
rmSync(folder, { recursive: true })
