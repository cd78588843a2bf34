/** Writes a scenario's runs as the files that a researcher would have. */
import { type Home, SUBFOLDERS } from './files.ts'
import { type Part, qualify } from './parts.ts'
import { type PartState, pairWithStates, type Run, type Scenario } from './scenario.ts'

/** The content of files, by their paths from the project's folder. Null deletes a file. */
export type Changes = Record<string, string | null>

const IMPORTS = `import datetime, glob, os, random, time, uuid
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from typing import NamedTuple`
export const SITE_PACKAGES = '../site-packages'
const MODULES = ['helpers', 'labkit'] as const

/** Returns what must be written before a run, given the previous one. Unchanged files keep their times. */
export function listChanges(scenario: Scenario, run: Run, previous: Run | undefined): Changes {
  const before = previous ? listFiles(scenario, previous) : {}
  const after = listFiles(scenario, run)
  const paths = Object.keys({ ...before, ...after }).filter((path) => before[path] !== after[path])
  return Object.fromEntries(paths.map((path) => [path, after[path] ?? null]))
}

/** Returns the paths to send. The user leaves out those that do not exist. */
export function listSent({ sent, files }: Run): string[] {
  return sent.filter((path) => path in files || SUBFOLDERS.includes(path))
}

/** Returns a script for `askee run`, which prints the `repr` of each part's value. */
export function renderScript(scenario: Scenario, run: Run): string {
  const print = 'values = work(int(sys.argv[1]))\nprint(json.dumps([repr(value) for value in values]))'
  return toText(['import json, sys', ...renderDefinitions(scenario, run), print])
}

/** Returns a script that sends a function once for each run, and makes the edits between them. */
export function renderSession(scenario: Scenario, runs: readonly Run[], data: string): string {
  const cells = runs.flatMap((run, at) => {
    const previous = runs[at - 1]
    const preparation = previous ? renderEdits(scenario, run, previous) : renderDefinitions(scenario, run)
    return [...preparation, renderCall(scenario, run, data)]
  })
  return toText(['import askee, importlib, recorder', ...cells])
}

/** Returns the source of the classes whose objects a run returns. */
export function renderReturnedClasses({ parts }: Scenario, run: Run): string {
  const sources = pairWithStates(parts, run).map(([part, { loaded, ofGiven }]) =>
    part.classSource?.(part.returnsGiven ? ofGiven : loaded),
  )
  return toText([IMPORTS, ...sources.filter((source) => source !== undefined)])
}

function listFiles({ parts }: Scenario, run: Run): Record<string, string> {
  const renderModule = (home: Home) => toText([IMPORTS, ...listSources(parts, run, home)])
  return {
    ...run.files,
    'helpers.py': renderModule('helpers'),
    [`${SITE_PACKAGES}/labkit/__init__.py`]: renderModule('labkit'),
    [`${SITE_PACKAGES}/labkit/table.txt`]: run.packageData,
    [`${SITE_PACKAGES}/labkit-1.0.dist-info/METADATA`]: 'Metadata-Version: 2.1\nName: labkit\nVersion: 1.0\n',
    [`${SITE_PACKAGES}/labkit-1.0.dist-info/RECORD`]: 'labkit/__init__.py,,\nlabkit/table.txt,,\n',
  }
}

function listSources(parts: readonly Part[], run: Run, home: Home): string[] {
  return pairWithStates(parts, run)
    .filter(([part]) => part.home === home)
    .map(([part, { onDisk }]) => part.source(onDisk))
}

function renderDefinitions({ parts }: Scenario, run: Run): string[] {
  const calls = parts.map(({ home, name, isConditional }) => {
    const call = `${qualify(home, name)}(item, given_${name})`
    return isConditional ? `${call} if item % 2 else None` : call
  })
  return [
    IMPORTS,
    ...MODULES.filter((module) => parts.some(({ home }) => home === module)).map(
      (module) => `import ${module}`,
    ),
    ...listSources(parts, run, 'script'),
    ...parts.map(renderGiven),
    `def work(item):\n    return [${calls.join(', ')}]`,
  ]
}

function renderGiven({ name, given = 'None' }: Part): string {
  return `given_${name} = ${given}`
}

function renderEdits(scenario: Scenario, run: Run, previous: Run): string[] {
  const changed = (field: keyof PartState) =>
    pairWithStates(scenario.parts, run).filter(
      ([, state], at) => state[field] !== previous.parts[at]?.[field],
    )
  const loads = changed('loaded').map(([part, { loaded }]) =>
    part.home === 'script' ? part.source(loaded) : `importlib.reload(${part.home})`,
  )
  const changes = Object.entries(listChanges(scenario, run, previous))
  return [
    `# ${run.edits.join(', ')}`,
    ...changes.map(([path, content]) => `recorder.write(${toPython(path)}, ${toPython(content)})`),
    ...new Set(loads),
    ...changed('ofGiven').map(([part]) => renderGiven(part)),
  ]
}

function renderCall({ form, hasSingleItemTasks }: Scenario, run: Run, data: string): string {
  const { name, f, time, isCompared, isResumed } = run.options
  const options = Object.entries({
    data,
    files: listSent(run),
    name,
    f,
    time,
    batch_size: hasSingleItemTasks ? 1 : undefined,
    compare: isCompared ? undefined : 'off',
    resume: isResumed ? undefined : false,
  })
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${toPython(value)}`)
    .join(', ')
  const items = toPython(run.items)
  const receive =
    form === 'map'
      ? `read_results(askee.map(work, ${items}, ${options}))`
      : `use_executor(askee.Executor(${options}))`
  return `with recorder.Run(work, ${items}) as run:\n    run.${receive}`
}

function toPython(value: unknown): string {
  if (value === null) return 'None'
  return value === false ? 'False' : JSON.stringify(value)
}

function toText(blocks: readonly string[]): string {
  return `${blocks.join('\n')}\n`
}
