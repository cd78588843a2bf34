/** Pins the code that Askee adds to Python tasks: docs/internals/execution.md, "Generations". */
import { createHash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { RUNTIME_GENERATION } from '../../packages/jobs/src/python/generation.ts'
import { addStandIns, LAUNCHER } from '../../packages/jobs/src/python/launcher.ts'

const PACKAGE = join(import.meta.dirname, '../../packages/python/src/askee')
const GUEST_FILES = ['_guest/**/*.py', '_shipping/packages/unsent_module.py']
const ADVICE = `Code that runs in the sandbox has changed. If no finished result can change, put the received digests into
test/meta/python-generations.json. Otherwise also raise the generation, which makes users compute their jobs again.
Every change of the launcher does that, because its bytes are among each task's arguments. So does one of unsent_module.py,
for the jobs that get it.`

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)
const read = (path: string): string => readFileSync(join(PACKAGE, path), 'utf8')

it('OPS-7 each edit of the code in the sandbox declares whether Python results can change', () => {
  const pinned = JSON.parse(readFileSync(join(import.meta.dirname, 'python-generations.json'), 'utf8'))
  const paths = globSync(GUEST_FILES, { cwd: PACKAGE }).map((path) => path.replaceAll('\\', '/'))
  const present = {
    generations: {
      scripts: RUNTIME_GENERATION,
      functions: Number(/^GENERATION = (\d+)$/m.exec(read('_client/resume/generation.py'))?.[1]),
    },
    launcher: digestOf(addStandIns({ args: [LAUNCHER], library: [] }).args.join()),
    files: Object.fromEntries(paths.map((path) => [path, digestOf(read(path))])),
  }
  expect(present, ADVICE).toEqual(pinned)
})
