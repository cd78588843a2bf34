/** The guides repeat some defaults where their readers need them. This test compares every such copy with the code. */
import { existsSync, readFileSync } from 'node:fs'
import { DAY } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { DEFAULT_AGENT_INIT } from '../../apps/agent/src/runtime/init.ts'
import { createProgram } from '../../apps/cli/src/program.ts'
import { INVITATION_LIFETIME_MS, INVITATION_LIMITS } from '../../packages/consent/src/terms.ts'
import { listProjectFiles } from '../../scripts/test-names.ts'

const GUIDE =
  /^(?:README|SECURITY|packages\/python\/README|docs\/(?!internals|reference|requirements).*)\.md$/

interface Default {
  readonly name: string
  readonly value: number
  /** A pattern for the unit, as it follows a figure. */
  readonly unit: string
  /** A statement with a figure in that unit concerns this default if it matches `about`, and not `except`. */
  readonly about: RegExp
  readonly except?: RegExp
}

const DEFAULTS: readonly Default[] = [
  {
    name: "the agent's storage",
    value: DEFAULT_AGENT_INIT.storageBytes / 1e9,
    unit: 'GB',
    about: /agent|\bjobs?\b/i,
    except: /GB a (?:day|month)/,
  },
  {
    name: "an invitation's disk space",
    value: INVITATION_LIMITS.storageGbMax,
    unit: 'GB',
    about: /disk|storage/i,
    except: /^(?!.*(?:volunteer|invitation|consent)).*agent|GB a (?:day|month)/i,
  },
  {
    name: "a task's memory",
    value: INVITATION_LIMITS.ramMbMax / 1024,
    unit: 'GiB',
    about: /memory|--ram-mb|\btask\b/i,
    except: /output|submit/,
  },
  {
    name: "a task's CPU time",
    value: INVITATION_LIMITS.maxDurationHours,
    unit: 'hours',
    about: /\btask\b/i,
    except: /scientific-compute/,
  },
  {
    name: "an invitation's bandwidth",
    value: INVITATION_LIMITS.bandwidthMbpsMax,
    unit: 'Mbit/s',
    about: /invitation|consent|bandwidth|limit/i,
    except: /\bown computer|--own|--site|cluster/i,
  },
  {
    name: "a consent's lifetime",
    value: INVITATION_LIFETIME_MS / DAY,
    unit: 'days',
    about: /consent/i,
    except: /accept|valid|consent (?:offer|grant)/,
  },
  {
    name: "an invitation's lifetime",
    value: readValidHours() / 24,
    unit: 'days',
    about: /invitation.*(?:accept|valid)|^\| an invitation/i,
    except: /consent offer/,
  },
]

function readValidHours(): number {
  const invite = createProgram().commands.find((command) => command.name() === 'invite')
  const create = invite?.commands.find((command) => command.name() === 'create')
  return Number(create?.options.find(({ long }) => long === '--valid-hours')?.defaultValue)
}

/** Returns the sentences that contain the word "default", and the rows of tables whose header does. */
function listDefaultStatements(page: string): string[] {
  const blocks = page.replace(/^ *```[\s\S]*?^ *```/gm, '').split(/\n{2,}/)
  return blocks.flatMap((block) => {
    const lines = block.replace(/\]\([^)]*\)/g, ']').split('\n')
    const [header = '', , ...rows] = lines
    if (/^\|.*default/i.test(header)) return rows
    return lines.flatMap((line) => line.split(/(?<=[.!?]\**) +/)).filter((text) => /default/i.test(text))
  })
}

/** Returns the statements about a default. One is right if any of its figures is, because it may also give a maximum. */
function findCopies(
  page: string,
  { value, unit, about, except }: Default,
): { text: string; isRight: boolean }[] {
  const figure = new RegExp(`(\\d[\\d,.]*)\\s${unit}`, 'g')
  return listDefaultStatements(page).flatMap((text) => {
    const figures = [...text.matchAll(figure)].map(([, digits = '']) => Number(digits.replaceAll(',', '')))
    if (figures.length === 0 || !about.test(text) || except?.test(text)) return []
    return [{ text, isRight: figures.includes(value) }]
  })
}

const guides = listProjectFiles()
  .filter((file) => GUIDE.test(file) && existsSync(file))
  .map((file) => ({ file, page: readFileSync(file, 'utf8') }))

describe('the defaults in the guides', () => {
  it.each(DEFAULTS)('OPS-2 agree with the code about $name', (setting) => {
    const copies = guides.flatMap(({ file, page }) =>
      findCopies(page, setting).map((copy) => ({ file, ...copy })),
    )
    expect(copies, 'no guide states this default; correct its patterns or remove it').not.toEqual([])
    const wrong = copies.filter(({ isRight }) => !isRight).map(({ file, text }) => `${file}: ${text}`)
    expect(wrong, `the default is ${setting.value} ${setting.unit}`).toEqual([])
  })

  it.each([
    ['By default, a task has 3 GiB of memory.', [false]],
    ['**A task has 3 GiB by default.** The old one had 2 GiB of memory.', [false]],
    ['| limit | default |\n| --- | --- |\n| memory | 3 GiB |', [false]],
    ['A task has at most 4 GiB of memory, and 2 GiB by default.', [true]],
    ['A task has at most 4 GiB of memory. The cache has 1 GiB by default.', []],
  ])('OPS-2 are recognized in %j', (page, verdicts) => {
    const memory: Default = { name: 'memory', value: 2, unit: 'GiB', about: /memory|task/ }
    expect(findCopies(page, memory).map(({ isRight }) => isRight)).toEqual(verdicts)
  })
})
