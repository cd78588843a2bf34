/** Joins the style sheets, and fails if one reaches beyond its scope. Among rules of equal specificity, the later one wins. */
import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { findScopeViolations } from './style-scopes.ts'

const root = fileURLToPath(new URL('../', import.meta.url))

/** The sheets whose classes every part of the window may use. */
const SHARED_SHEETS: readonly string[] = ['tokens', 'text', 'layout', 'controls', 'lists', 'forms']

/** The window's other sheets, each with the files and folders of `src` that may use its classes. */
const SCOPED_SHEETS: Readonly<Record<string, readonly string[]>> = {
  frame: ['app.tsx'],
  plots: ['components/{bar-chart,day-chart,timeline,week}.tsx'],
  squares: ['components/squares.tsx'],
  join: ['screens/join.tsx', 'components/qr-scanner.tsx'],
  practice: ['practice/*', 'screens/practice.tsx', 'status/hardware.tsx', 'components/share-bar.tsx'],
  recovery: ['recovery/*'],
  pairing: ['pairing/*', 'screens/pair.tsx'],
  consent: ['consent/*', 'screens/rules.tsx', 'components/translation-note.tsx'],
  asking: ['volunteers/*', 'invitation/*', 'components/qr-code.tsx'],
  jobs: ['{campaign,job}/*', 'screens/{campaigns,job,new-job,record}.tsx', 'project/helped.tsx'],
  history: ['campaign/{story,timeline}.tsx'],
  volunteers: ['volunteers/*', 'screens/volunteers.tsx'],
  mesh: ['simulation/*', 'screens/{network,simulation}.tsx', 'components/mesh-picture.tsx'],
  diagrams: ['simulation/*', 'facts/fact.tsx'],
  facts: ['facts/*'],
  project: [
    '{invitation,project,status}/*',
    'screens/{project,status}.tsx',
    'consent/introduction.tsx',
    'volunteers/invitation.tsx',
  ],
  alarms: ['status/alarms.tsx'],
  home: ['status/*', 'screens/{campaigns,status}.tsx'],
  audit: ['screens/audit.tsx'],
  help: ['help/*', 'screens/help.tsx'],
  prompt: ['prompt/*'],
}

/** The static invitation page has few sheets of its own, so it needs no scopes. */
const PAGE_SHEETS: readonly string[] = ['tokens', 'text', 'controls', 'lists', 'invitation-page', 'downloads']

/** @throws Error that lists the violations of the scopes */
export function buildWindowStyles(): string {
  const shared = SHARED_SHEETS.map(readSheet).join('\n')
  const sheets = Object.entries(SCOPED_SHEETS).map(([name, patterns]) => ({
    name: `${name}.css`,
    css: readSheet(name),
    scope: listSources(patterns),
  }))
  const components = listSources(['**/*.tsx'])
    .filter((path) => !path.startsWith('invitation-page/'))
    .map((path) => ({ path, source: readFileSync(`${root}src/${path}`, 'utf8') }))
  const violations = findScopeViolations(shared, sheets, components)
  if (violations.length > 0)
    throw new Error(`styles could clash (see apps/dashboard/README.md):\n${violations.join('\n')}`)
  return [shared, ...sheets.map(({ css }) => css)].join('\n')
}

export function buildPageStyles(): string {
  return PAGE_SHEETS.map(readSheet).join('\n')
}

function readSheet(name: string): string {
  return readFileSync(`${root}style/${name}.css`, 'utf8')
}

function listSources(patterns: readonly string[]): string[] {
  return globSync([...patterns], { cwd: `${root}src` }).map((path) => path.replaceAll('\\', '/'))
}
