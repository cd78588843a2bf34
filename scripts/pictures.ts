/**
 * Remakes docs/pictures from the screenshots of the tests that walk through those screens.
 * Needs Chromium and ImageMagick, and for the tray what `test/e2e/app` needs.
 * Usage: npm run pictures [-- NAME...]
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

interface Source {
  readonly file: string
  /** Matches the names of the tests to run. */
  readonly tests: string
  /** For each picture, its screenshot and the options of ImageMagick that crop it. */
  readonly pictures: Readonly<Record<string, readonly [screenshot: string, crop?: string]>>
}

/** Whitens the desktop around the tray's menu. */
const MENU = '-crop 900x400+0+0 +repage -fill white -floodfill +899+399 black -trim'
const SOURCES: readonly Source[] = [
  {
    file: 'test/soak/simulation/practice.alone.test.ts',
    tests: 'five steps',
    pictures: { practice: ['practice-3-watch-desktop-light'] },
  },
  {
    file: 'test/e2e/window/project.test.ts',
    tests: 'publish a profile|takes a newcomer|approve, label',
    pictures: {
      consent: ['consent-desktop-light'],
      review: ['prompt-review'],
      working: ['working-desktop-light', '-crop x675+0+0'],
      volunteers: ['approval-desktop-light', '-crop x650+0+0'],
    },
  },
  {
    file: 'test/e2e/window/impostors.test.ts',
    tests: 'comes first',
    pictures: { alarm: ['alarm-desktop-light', '-crop x460+0+0'] },
  },
  {
    file: 'test/e2e/window/jobs.test.ts',
    tests: 'guides the researcher',
    pictures: { 'new-job': ['new-job'] },
  },
  {
    file: 'test/e2e/tab/consent.test.ts',
    tests: 'first screen of a phone',
    pictures: {
      'invitation-page': ['tab-offer', '-crop x900+0+0'],
      'tab-terms': ['tab-terms', '-crop x740+0+0'],
    },
  },
  {
    file: 'test/e2e/app/tray.test.ts',
    tests: 'in two clicks|switches to Quiet|from the inbox',
    pictures: { tray: ['asking', MENU], 'tray-working': ['tray', MENU] },
  },
]

const all = [...SOURCES.flatMap(({ pictures }) => Object.keys(pictures)), 'simulation', 'job', 'timeline']
const wanted = process.argv.length > 2 ? process.argv.slice(2) : all
if (wanted.some((name) => !all.includes(name))) throw new Error(`expected some of: ${all.join(' ')}`)

const folder = mkdtempSync(join(tmpdir(), 'askee-pictures-'))
const env = { ...process.env, ASKEE_PICTURES: folder, ASKEE_SCREENSHOTS: folder }
const run = (command: string, ...args: string[]) => execFileSync(command, args, { stdio: 'inherit', env })
try {
  for (const { file, tests, pictures } of SOURCES) {
    const chosen = Object.entries(pictures).filter(([name]) => wanted.includes(name))
    if (chosen.length === 0) continue
    run('vitest', 'run', file, '-t', tests)
    for (const [name, [screenshot, crop]] of chosen) {
      const options = [...(crop?.split(' ') ?? []), '+repage', '-strip']
      run('convert', join(folder, `${screenshot}.png`), ...options, `docs/pictures/${name}.png`)
    }
  }
  if (wanted.includes('simulation')) run(process.execPath, 'scripts/record-simulation.ts')
  // One run of a job gives both.
  if (wanted.includes('job') || wanted.includes('timeline')) run(process.execPath, 'scripts/record-job.ts')
} finally {
  rmSync(folder, { recursive: true })
}
