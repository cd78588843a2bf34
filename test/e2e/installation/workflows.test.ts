import { spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { waitForCommandExit } from '../../fixtures/askee.ts'
import { packPackage } from '../../fixtures/package.ts'
import {
  PythonProjectFixture,
  pythonTestSkipReason,
  REPOSITORY_ROOT_PATH as ROOT,
} from '../../fixtures/python-folder.ts'
import { runTool } from '../../platform/programs/debian.ts'

/** The PyPI package that is used to test the documented example. */
const SNAKEMAKE = 'snakemake==9.27.1'
/** Prints the sum of its numbers, and fails on other text. */
const PROGRAM = `#include <stdio.h>
int main(void) { int sum = 0, n; while (scanf("%d", &n) == 1) sum += n; printf("%d\\n", sum); return !feof(stdin); }`

const project = new PythonProjectFixture()
/** The environment of a shell outside the checkout. */
const shell = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('npm_')))
shell.PATH = process.env.PATH?.replace(/[^:]*node_modules[^:]*:/g, '')

function readExample(heading: string, language: string): string {
  const [, text = ''] = readFileSync(join(ROOT, 'docs/researchers/jobs.md'), 'utf8').split(
    `\n## ${heading}\n`,
  )
  return new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(text)?.[1] ?? ''
}

/** Creates a folder with the program and two inputs. */
async function createFolder(name: string) {
  const cwd = project.at(name)
  mkdirSync(join(cwd, 'data'), { recursive: true })
  const write = (path: string, text: string): void => writeFileSync(join(cwd, path), text)
  write('task.c', PROGRAM)
  write('data/a.txt', '1 3\n')
  write('data/b.txt', '2 3\n')
  await runTool('clang', ['--target=wasm32-wasi', '-O2', '-o', 'task.wasm', 'task.c'], cwd, shell)
  const run = (command: string, PATH = shell.PATH) =>
    waitForCommandExit(
      spawn('sh', ['-c', command], { cwd, env: { ...shell, PATH, XDG_DATA_HOME: project.at('home') } }),
    )
  return { cwd, write, run }
}

describe.skipIf(pythonTestSkipReason() !== null)('the documented example', () => {
  // The first start may install the compiler.
  beforeAll(() => project.start('copy'), 600_000)
  afterAll(() => project.stop())

  it.for([
    { command: 'make', file: 'Makefile', language: 'make' },
    ...chooseCaseCount([], [{ command: 'snakemake --cores 1', file: 'Snakefile', language: 'python' }]),
  ])('CMP-9 for $command keeps the good parts when one fails', async ({ command, file, language }) => {
    const { cwd, write, run } = await createFolder(language)
    if (language === 'python') {
      await runTool('python3', ['-m', 'venv', 'venv'], cwd)
      await runTool('venv/bin/pip', ['install', '--quiet', '--no-compile', SNAKEMAKE], cwd)
    }
    const path = [join(cwd, 'venv/bin'), join(ROOT, 'node_modules/.bin'), shell.PATH].join(':')
    write(file, readExample('Use Make or Snakemake', language))
    write('data/c.txt', '4 five\n')
    const failed = await run(command, path)
    expect(failed.code).not.toBe(0)
    expect(failed.stderr).toContain('c.txt: exit code 1')
    expect(readdirSync(join(cwd, 'sums'))).toEqual(['a.txt', 'b.txt'])
    expect(existsSync(join(cwd, 'summary.txt'))).toBe(false)
    write('data/c.txt', '4 5\n')
    expect(await run(command, path)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('2 of 3 tasks were sent before'),
    })
    expect(readFileSync(join(cwd, 'summary.txt'), 'utf8')).toBe('4\n5\n9\n')
  })

  it.for(['the packed file', ...chooseCaseCount([], ['a git URL'])])(
    'CLI-2 for TypeScript type-checks and runs from %s',
    async (source) => {
      const { cwd, write, run } = await createFolder(source.replaceAll(' ', '-'))
      const packed = join(cwd, 'askee.tgz')
      if (source === 'the packed file') cpSync(packPackage(), packed)
      const install = readExample('Call Askee from TypeScript', 'sh')
      const installed = await run(
        install.replace(/\/path\/\S+/, existsSync(packed) ? packed : `askee@git+file://${ROOT}`),
      )
      expect(installed, installed.stderr).toMatchObject({ code: 0 })
      const check = `${join(ROOT, 'node_modules/.bin/tsc')} --noEmit --strict --module nodenext example.mts`
      const example = readExample('Call Askee from TypeScript', 'ts')
      write('example.mts', example.replace('event.stdout', 'event.output'))
      expect((await run(check)).stdout).toContain("'output' does not exist on type 'TaskResult'")
      write('example.mts', example)
      expect(await run(check)).toMatchObject({ code: 0 })
      const { code, stdout, stderr } = await run('npx node example.mts')
      expect({ code, lines: stdout.trim().split('\n').sort() }, stderr).toEqual({
        code: 0,
        lines: ['a.txt 4', 'b.txt 5'],
      })
      expect(stderr).toMatch(/2 of 2.*as a volunteer: unused \(consent\/none\)/s)
    },
  )
})
