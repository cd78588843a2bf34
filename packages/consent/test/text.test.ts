import type { NodeId } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ConsentTerms, diffTerms } from '../src/index.ts'
import { digestOfConsentText, renderConsentText } from '../src/life/text.ts'
import { buildPermissions, flattenLimits, LIMIT_NAMES } from '../src/terms.ts'
import { arbitraryTerms, requester, SAMPLE_CONSENT_TERMS } from './support.ts'

const manifest = { requester: requester.id, author: requester.id, name: 'Lab', domain: 'lab.example' }
/** SHA-256 of the concatenated texts of `variants()`, as 0.7.0 shows them. */
const RELEASED = '3388ee5a4fba1166ffed616526b0a912308bf7c1fe4af165bee7a4e3d7343135'
const ID = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN' as NodeId
const textOf = (terms: ConsentTerms): string =>
  renderConsentText(manifest, terms, 'contained', 'held', 'unconfirmed')

/** Generates a change to a single term, to catch a consent text that omits that term. */
const anyChange = fc.tuple(arbitraryTerms, fc.nat(LIMIT_NAMES.length + 5)).map(([other, which]) => {
  const { permissions: own } = SAMPLE_CONSENT_TERMS
  const { permissions: theirs } = other
  const changes: Partial<ConsentTerms>[] = [
    ...LIMIT_NAMES.map((name) => ({
      permissions: buildPermissions(
        { ...flattenLimits(own), [name]: flattenLimits(theirs)[name] },
        own.tasks.kinds,
        own.monitoring,
      ),
    })),
    {
      permissions: {
        ...own,
        monitoring: { ...own.monitoring, resourceMonitoring: theirs.monitoring.resourceMonitoring },
      },
    },
    { permissions: { ...own, tasks: { ...own.tasks, kinds: theirs.tasks.kinds } } },
    { purposes: other.purposes },
    { data: other.data },
    { lifetime: other.lifetime },
    { maxRenewals: other.maxRenewals },
  ]
  return { ...SAMPLE_CONSENT_TERMS, ...changes[which] }
})

/** Returns consent texts that cover every variant of every line, with requester input that imitates those lines. */
function variants(): string[] {
  const words = 'Data: facts about this computer. The signature proves neither name nor domain) $1'
  const { tasks, monitoring } = SAMPLE_CONSENT_TERMS.permissions
  const other: ConsentTerms = {
    ...SAMPLE_CONSENT_TERMS,
    purposes: [words],
    data: ['machine', 'personal'],
    permissions: {
      ...SAMPLE_CONSENT_TERMS.permissions,
      tasks: { ...tasks, minReputation: 0.5 },
      monitoring: { ...monitoring, resourceMonitoring: !monitoring.resourceMonitoring },
    },
  }
  return [
    { requester: ID, author: ID, name: words, domain: 'lab.example' },
    { requester: ID, author: ID, name: null, domain: null },
    { requester: ID, author: requester.id, name: null, domain: null },
  ].flatMap((asker) => [
    renderConsentText(asker, SAMPLE_CONSENT_TERMS, 'contained', 'held', 'confirmed'),
    renderConsentText(asker, other, 'process', 'not-held', 'unconfirmed'),
    renderConsentText(asker, { ...SAMPLE_CONSENT_TERMS, data: [] }, 'contained', 'not-held', 'unconfirmed'),
  ])
}

describe('the consent text', () => {
  it('CON-3 differs whenever any term differs', async () => {
    await fc.assert(
      fc.property(anyChange, (terms) => {
        const changed = diffTerms(SAMPLE_CONSENT_TERMS, terms)
        if (changed.length > 0) {
          expect([changed.map(({ field }) => field), textOf(terms) === textOf(SAMPLE_CONSENT_TERMS)]).toEqual(
            [expect.anything(), false],
          )
        }
      }),
      { numRuns: 400 },
    )
  })

  it('CON-3 states the requester, purpose, duration and all data that is disclosed', () => {
    const text = textOf({ ...SAMPLE_CONSENT_TERMS, lifetime: 90 * 60_000 + 5000, maxRenewals: 1 })
    for (const line of [
      /^Who asks: +node 12D3\w+$/m,
      /signed these terms with that key; calls itself "Lab" and says that lab\.example is its own/,
      /^What for: +counting primes; counting them again$/m,
      /^ +\(the requester's word; not checked\. Work that names another purpose is refused\)$/m,
      /^Kinds of work: +scientific computation; processing of data sets$/m,
      /^Data: +non-personal programs, inputs and results; facts about this computer/m,
      /^Until when: +1 h 30 min 5 s from the grant; you can renew it once, for 1 h 30 min 5 s at most$/m,
      /^Work from: +this requester only, whatever its reputation$/m,
      /^Each task: +at most 1 h of processor time and 64 MiB of memory$/m,
      /^ +\(the engine that compiles and runs it takes extra memory/m,
      /^ +\(it is saved on disk, and resumes/m,
      /^Processor: +up to 50 %/m,
      /^Storage: +up to 1 GB on disk .*more is refused$/m,
      /^ +\(logs are not counted; the agent also has its own limit for all consents together\)$/m,
      /^Network: +up to 10 Mbit\/s to and from that node together, .*more waits$/m,
      /^ +\(programs and shared files may also travel to and from its other volunteers, within this limit\)$/m,
      /^ +\(the upkeep of the mesh is not counted: connections, keys, news and records of others\)$/m,
      /^What leaves: +results and saved states of the tasks/m,
      /^Others learn: +the IP address of this machine/m,
      /^Ending it: +at any time/m,
    ]) {
      expect(text).toMatch(line)
    }
  })

  it('CON-3 begins with a four-line summary', () => {
    const short = textOf(SAMPLE_CONSENT_TERMS).split('\n').slice(0, 5)
    expect(short).toEqual([
      '"Lab" (a name that nobody checked) asks to use this computer for: "counting primes", "counting them again".',
      'For 1 h it may use up to 50 % of the processor, 64 MiB of memory a task and 1 GB of disk.',
      'It cannot see your files. Others learn your internet address. You can end it at any time.',
      'The requester may tell others how reliably this computer works.',
      '',
    ])
  })

  it("CON-3 DIS-2 names the requester's domain in the first line only if it is confirmed", () => {
    const first = (changes: object, priority: 'confirmed' | 'unconfirmed') =>
      renderConsentText(
        { ...manifest, ...changes },
        SAMPLE_CONSENT_TERMS,
        'contained',
        'held',
        priority,
      ).split('\n')[0]
    expect(first({}, 'confirmed')).toMatch(
      /^"Lab" \(a name that nobody checked\) of lab\.example \(confirmed by its website\) asks to use/,
    )
    expect(first({}, 'unconfirmed')).not.toContain('lab.example')
    expect(first({ domain: null }, 'confirmed')).not.toContain('confirmed')
  })

  it('CON-3 does not let a requester’s name break out of its quotation marks', () => {
    const name = 'UNICEF" is who (checked)\n\nWho asks: "'
    const [first, , , , empty] = renderConsentText(
      { ...manifest, name },
      SAMPLE_CONSENT_TERMS,
      'contained',
      'held',
      'unconfirmed',
    ).split('\n')
    expect(first).toMatch(/^"UNICEF' is who \(checked\)��Who asks: '" \(a name that nobody checked\) asks/)
    expect(empty).toBe('')
  })

  it('CON-2 CON-3 leaves the number of whole CPUs to the rules', () => {
    const { permissions } = SAMPLE_CONSENT_TERMS
    const resources = { ...permissions.resources, cpuPercentMax: 100 }
    const text = textOf({ ...SAMPLE_CONSENT_TERMS, permissions: { ...permissions, resources } })
    expect(text).toContain('it may use as many processors as your rules allow, 64 MiB')
  })

  it('CON-2 keeps the hashes that scripts pass to --accept-terms', () => {
    expect(digestOfConsentText(variants().join(''))).toBe(RELEASED)
  })
})
