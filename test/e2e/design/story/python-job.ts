/** The server's Python job. Its script is killed, and a later run with more items continues the job. */
import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { waitForCommandExit } from '../../../fixtures/askee.ts'
import { GUEST_PURPOSE, type World } from './world.ts'

const FIRST_ITEMS = 4
const ALL_ITEMS = 6
const FILES = {
  'squares.py': `import json, sys, askee
def square(n):
    return {"square": n * n}
results = askee.map(square, range(int(sys.argv[1])), f=0, batch_size=1, purpose=sys.argv[2], data=sys.argv[3])
print(results.id, flush=True)
# Waits for the end of standard input, so that the first run is killed before it has read a result.
sys.stdin.read()
print(json.dumps(results.values()))`,
  'review.py': `import json, askee
print(json.dumps([[one.input, one.value] for one in askee.results("squares.crate.zip")]))`,
}

const folderOf = (world: World): string => world.pathOf('squares')

/** Starts a script with the Python package that comes with the command. */
function startScript(world: World, ...args: string[]): ChildProcess {
  const cwd = folderOf(world)
  const env = { ...process.env, ASKEE_COMMAND: world.command, PYTHONPATH: world.pathOf('site-packages') }
  return spawn('python3', args, { cwd, env })
}

function startSquares(world: World, items: number): ChildProcess {
  return startScript(world, 'squares.py', String(items), GUEST_PURPOSE, world.dataOf('server'))
}

async function readLines(script: ChildProcess): Promise<string[]> {
  script.stdin?.end()
  const { code, stdout, stderr } = await waitForCommandExit(script)
  assert.equal(code, 0, stderr)
  return stdout.trim().split('\n')
}

export async function interruptPythonJob(world: World): Promise<void> {
  const wheel = fileURLToPath((await world.askee('runtime', '--pip-url')).trim())
  execFileSync('python3', ['-m', 'zipfile', '-e', wheel, world.pathOf('site-packages')])
  mkdirSync(folderOf(world))
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folderOf(world), name), text)
  const script = startSquares(world, FIRST_ITEMS)
  const exit = waitForCommandExit(script)
  await Promise.race([once(createInterface({ input: script.stdout! }), 'line'), exit])
  script.kill('SIGKILL')
  const { stderr } = await exit
  assert.equal(script.signalCode, 'SIGKILL', stderr)
}

/** Checks that only the new items are sent, and that the job's record verifies and gives every item and value. */
export async function continuePythonJob(world: World): Promise<void> {
  const server = world.client('server')
  const [first] = await server.campaigns()
  const squares = Array.from({ length: ALL_ITEMS }, (_, n) => ({ square: n * n }))
  const [id = '', values = ''] = await readLines(startSquares(world, ALL_ITEMS))
  assert.deepEqual([id, JSON.parse(values)], [first?.id, squares])
  const sent = (await server.campaigns()).reduce((sum, { tasks }) => sum + tasks, 0)
  assert.equal(sent, ALL_ITEMS, 'an item was sent twice')

  const record = join(folderOf(world), 'squares.crate.zip')
  await world.askee('record', id, '--output', record, '--data', world.dataOf('server'))
  const { verdict, replays } = JSON.parse(await world.askee('verify', record, '--all', '--json'))
  assert.deepEqual([verdict, replays.equal], ['verified', ALL_ITEMS])
  const [read = ''] = await readLines(startScript(world, 'review.py'))
  assert.deepEqual(JSON.parse(read), [...squares.entries()])
}
