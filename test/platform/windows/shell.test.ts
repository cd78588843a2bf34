import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { AGENT_PROCESS_FILE } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ECHO_INSTALLER_PATH } from './echo-installer.ts'
import { WINDOWS_CHECKOUT, WINDOWS_PYTHON_EXECUTABLE } from './prepare.ts'
import {
  bootWine,
  NODE_FOLDER,
  runInWine,
  shutDownWine,
  startInWine,
  toWindowsPath,
  WINDOWS_HOME,
  WINDOWS_NODE_EXECUTABLE,
  WINE_DRIVE_DIRECTORY,
} from './wine.ts'

const WORK = join(WINE_DRIVE_DIRECTORY, 'shell')
const INSTALLED = join(WINDOWS_HOME, 'AppData/Local/Programs/Shell test')
const APP = join(WINDOWS_HOME, 'AppData/Local/Programs/Askee')
const COMMAND = join(WINDOWS_HOME, 'AppData/Local/Microsoft/WindowsApps/askee.exe')
const ASKEE = [WINDOWS_NODE_EXECUTABLE, toWindowsPath(join(WINDOWS_CHECKOUT, 'apps/cli/bin/askee.js'))]
const PRINT_ARGUMENTS = '#!/usr/bin/env node\nconsole.log(JSON.stringify(process.argv.slice(2)))'
const WORDS = [
  'R&echo>injected',
  '--author=AT&T',
  '%PATH%',
  'a" & echo>injected & "b',
  'ü^!|\n',
  'C:\\my dir\\',
  'Zoë 数据 100% ^.csv',
  '*',
  '',
]
const CALL_ASKEE = `import json, os
from askee._client.command import run_askee
print(run_askee(json.loads(os.environ["WORDS"]), None).stdout)`

/** A user's own program, which finds the command as Windows does. */
const CALL_DIRECTLY = `import json, os, shutil, subprocess
subprocess.run([shutil.which("askee"), *json.loads(os.environ["WORDS"])])`

/** Runs a Python program in a new folder, and expects it to print {@link WORDS} and run none of them. */
async function expectUnchangedWords(program: string, variables: Record<string, string> = {}): Promise<void> {
  const cwd = mkdtempSync(join(WORK, 'call-'))
  writeFileSync(join(cwd, 'call.py'), program)
  const env = {
    PYTHONPATH: toWindowsPath(join(WINDOWS_CHECKOUT, 'packages/python/src')),
    PYTHONUTF8: '1',
    WORDS: JSON.stringify(WORDS),
    ...variables,
  }
  // Python cannot use standard streams that Linux opened.
  const command = `${toWindowsPath(WINDOWS_PYTHON_EXECUTABLE)} call.py < NUL > out 2>&1`
  await startInWine(['cmd', '/c', command], { cwd, env }).exited
  expect(existsSync(join(cwd, 'injected'))).toBe(false)
  expect(readFileSync(join(cwd, 'out'), 'utf8').trim()).toBe(JSON.stringify(WORDS))
}

/** Writes the batch file of npm or of the installer, for a script that prints its arguments. */
const BATCH_FILES: Record<string, (path: string) => Promise<void>> = {
  async npm(path) {
    const script = join(dirname(path), 'node_modules/askee/askee.js')
    mkdirSync(dirname(script), { recursive: true })
    writeFileSync(script, PRINT_ARGUMENTS)
    const writeShims = createRequire(join(NODE_FOLDER, 'node_modules/npm/index.js'))('cmd-shim')
    await writeShims(script, path.replace(/\.cmd$/, ''))
    // Wine's cmd stops at this idiom, and so would hide an injection.
    writeFileSync(path, readFileSync(path, 'utf8').replace(/^endLocal & goto .*%COMSPEC% & /m, ''))
  },
  async installer(path) {
    cpSync(join(NODE_FOLDER, 'node.exe'), join(INSTALLED, 'node.exe'))
    writeFileSync(join(INSTALLED, 'askee.js'), PRINT_ARGUMENTS)
    const folder = '%LOCALAPPDATA%\\Programs\\Shell test'
    writeFileSync(path, `@"${folder}\\node.exe" "${folder}\\askee.js" %*\r\n`)
  },
}

describe('under Wine', () => {
  beforeAll(async () => {
    rmSync(WORK, { recursive: true, force: true })
    mkdirSync(WORK)
    await bootWine()
  })
  afterAll(() => {
    shutDownWine()
    rmSync(INSTALLED, { recursive: true, force: true })
  })

  it.for(Object.entries(BATCH_FILES))(
    'CLI-1 Python passes any text unchanged to the command of %s',
    async ([name, writeBatchFile], { skip }) => {
      skip(!existsSync(WINDOWS_PYTHON_EXECUTABLE), 'no Python for Windows: install micromamba')
      const path = join(WORK, name, 'askee.cmd')
      mkdirSync(dirname(path))
      await writeBatchFile(path)
      await expectUnchangedWords(CALL_ASKEE, { ASKEE_COMMAND: toWindowsPath(path) })
    },
  )

  describe('the installer’s askee.exe', () => {
    const install = () => runInWine([toWindowsPath(ECHO_INSTALLER_PATH), '/S'])
    const start = (code: string) => startInWine([toWindowsPath(COMMAND)], { cwd: WORK, env: { THEN: code } })
    /** Code that exits with 7 once the file exists. */
    const exitAt = (file: string) => `setInterval(() => fs.existsSync('${file}') && process.exit(7), 100)`
    const isRunning = async (pid: string) => {
      const args = ['-e', 'process.kill(Number(process.argv[1]), 0)', pid]
      return (await startInWine([WINDOWS_NODE_EXECUTABLE, ...args]).exited).status === 0
    }

    beforeAll(async () => {
      rmSync(APP, { recursive: true, force: true })
      await install()
    })

    it.for([
      ['a user’s program', CALL_DIRECTLY],
      ['the Python client', CALL_ASKEE],
    ] as const)('CLI-1 receives any text unchanged from %s', async ([, program], { skip }) => {
      skip(!existsSync(WINDOWS_PYTHON_EXECUTABLE), 'no Python for Windows: install micromamba')
      await expectUnchangedWords(program)
    })

    it('CLI-1 leaves askee.cmd working', async () => {
      expect(await runInWine(['cmd', '/c', 'askee.cmd status'])).toContain('["status"]')
    })

    it('CLI-1 waits through Ctrl-C, and returns the exit code', async () => {
      const command = start(exitAt('interrupted'))
      await expect.poll(() => command.output().stdout).toContain('[]')
      // Wine turns the signal into Ctrl-C for this process alone.
      command.child.kill('SIGINT')
      writeFileSync(join(WORK, 'interrupted'), '')
      expect(await command.exited).toMatchObject({ status: 7 })
    })

    it('CLI-1 ends Node when it is terminated, but not an agent that Node has started', async () => {
      const command = start(`const options = { detached: true, stdio: 'ignore' }
        const agent = child_process.spawn(process.execPath, ['-e', "${exitAt('terminated')}"], options)
        console.log('pids', process.pid, agent.pid)`)
      await expect.poll(() => command.output().stdout).toMatch(/pids.*\n/)
      const [node = '', agent = ''] = command.output().stdout.match(/\d+/g) ?? []
      command.child.kill('SIGKILL')
      await expect.poll(() => isRunning(node)).toBe(false)
      expect(await isRunning(agent)).toBe(true)
      writeFileSync(join(WORK, 'terminated'), '')
    })

    it('DSK-2 is replaced by an update, and deleted by the uninstaller', async () => {
      writeFileSync(COMMAND, 'an earlier version')
      await install()
      expect(await runInWine([toWindowsPath(COMMAND), 'status'])).toContain('["status"]')
      await runInWine([toWindowsPath(join(APP, 'Uninstall.exe')), '/S'])
      // The uninstaller continues in a copy of itself.
      await expect.poll(() => [APP, COMMAND, COMMAND.replace(/exe$/, 'cmd')].filter(existsSync)).toEqual([])
    })
  })

  it('CMP-9 finds Python behind a python.exe that fails, as the Store’s placeholder does', async ({
    skip,
  }) => {
    skip(!existsSync(WINDOWS_PYTHON_EXECUTABLE), 'no Python for Windows: install micromamba')
    // Node rejects Python's options.
    cpSync(join(NODE_FOLDER, 'node.exe'), join(WORK, 'store/python.exe'))
    const path = [join(WORK, 'store'), dirname(WINDOWS_PYTHON_EXECUTABLE)].map(toWindowsPath).join(';')
    const script = `process.env.PATH = process.argv[1]
      import('./packages/jobs/src/program/native-program.ts').then((module) => console.log(module.findNativeProgram()))`
    const found = await runInWine([WINDOWS_NODE_EXECUTABLE, '-e', script, path], { cwd: WINDOWS_CHECKOUT })
    expect(found.trim()).toBe(toWindowsPath(WINDOWS_PYTHON_EXECUTABLE))
  })

  it('STO-2 askee stop ends an agent that is starting, in order', async () => {
    const record = join(WORK, 'data', AGENT_PROCESS_FILE)
    mkdirSync(dirname(record))
    // The agent's start waits here until it is asked to stop.
    const gate = `import { registerHooks } from 'node:module'
      const wait = "await new Promise((resolve) => { process.once('SIGTERM', resolve); setInterval(() => {}, 1000) });"
      registerHooks({ load(url, context, next) {
        const loaded = next(url, context)
        const isGated = url.endsWith('/runtime/data-directory.ts') && process.listenerCount('SIGTERM') > 0
        return isGated ? { ...loaded, source: wait + loaded.source } : loaded
      } })`
    writeFileSync(join(WORK, 'gate.mjs'), gate)
    const options = ['--data', 'data', '--network', 'local', '--no-mdns']
    const env = { NODE_OPTIONS: '--import ./gate.mjs' }
    const agent = startInWine([...ASKEE, 'agent', ...options], { cwd: WORK, env })
    await expect.poll(() => existsSync(record) && readFileSync(record, 'utf8')).toContain('"starting"')
    expect(await runInWine([...ASKEE, 'stop', '--data', 'data'], { cwd: WORK })).toContain(
      'Askee has stopped',
    )
    expect(await agent.exited).toMatchObject({
      status: 0,
      stderr: expect.stringContaining('before it was ready'),
    })
    expect(existsSync(record)).toBe(false)
  })

  it('STO-2 askee stop names taskkill for a starting agent of an earlier version', async () => {
    const script = 'console.log(process.pid); setInterval(() => {}, 1000)'
    const older = startInWine([WINDOWS_NODE_EXECUTABLE, '-e', script])
    await expect.poll(() => older.output().stdout).toContain('\n')
    const pid = Number(older.output().stdout)
    const record = { pid, phase: 'starting', command: 'agent', programs: [], hasLog: false }
    mkdirSync(join(WORK, 'older'))
    writeFileSync(join(WORK, 'older', AGENT_PROCESS_FILE), JSON.stringify(record))
    const { status, stderr } = await startInWine([...ASKEE, 'stop', '--data', 'older'], { cwd: WORK }).exited
    expect([status === 0, stderr]).toEqual([false, expect.stringContaining(`taskkill /f /pid ${pid}`)])
    await runInWine(['taskkill', '/f', '/pid', String(pid)])
    await older.exited
  })
})
