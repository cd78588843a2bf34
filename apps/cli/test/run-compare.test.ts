import { chmodSync, existsSync, readFileSync } from 'node:fs'
import { describe, expect, it, vi } from 'vitest'
import { encodeProgramOutput } from './mock-agent.ts'
import { createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  writeStdout: vi.fn(),
}))

/** The mock agent's tasks print their input. The native program is a shell script. */
async function withNative(script: string) {
  const one = await createResearcherFixture({
    a: '704982704',
    b: '2',
    c: '3',
    d: '4',
    native: `#!/bin/sh\n${script}`,
  })
  chmodSync(one.at('native'), 0o755)
  const compare = (inputs: string[], ...words: string[]) =>
    one.run(inputs, '--compare-with', one.at('native'), ...words)
  const warn = (inputs: string[], ...words: string[]) => compare(inputs, '--compare', 'warn', ...words)
  return { ...one, compare, warn }
}

describe.skipIf(process.platform === 'win32')('the native check of askee run', () => {
  it('WSM-9 reports whether and on how many tasks it ran, also for earlier results', async () => {
    const { run, compare, agent } = await withNative('cat')
    expect((await run([...'abcd'])).notes).toContain('not compared with a native run')
    const { notes } = await compare([...'abcd'])
    expect(notes).toContain('3 of 4 tasks compared with a native run: no difference')
    expect([notes.includes('warning'), agent.requests.length]).toEqual([false, 1])
  })

  it('WSM-9 shows both values and the cause with --compare warn', async () => {
    const { compare } = await withNative('echo 4999950000')
    const notes = expect.stringMatching(/warning: a differs.*704982704.*4999950000.*overflow.*1 differs/s)
    expect(await compare(['a'], '--compare', 'warn')).toEqual({ code: 0, notes })
  })

  it('WSM-12 computes the sample first, and delivers nothing until a difference is accepted', async () => {
    const { compare, run, at, agent } = await withNative('sed s/^4$/5/')
    const stopped = {
      code: 'job/result-differs',
      message: expect.stringMatching(/^d differs.*--compare warn/s),
    }
    const saved = () => [...'abcd'].filter((name) => existsSync(at(`out/${name}.out`)))
    await expect(compare([...'abcd'])).rejects.toMatchObject(stopped)
    expect([agent.requests[0]?.taskNames, saved()]).toEqual([[...'acdb'], []])
    // Without the native program, the stored difference stands.
    await expect(run([...'abcd'])).rejects.toMatchObject(stopped)
    expect(saved()).toEqual([])
    expect((await run([...'abcd'], '--no-compare')).code).toBe(0)
    expect([saved(), agent.requests.length, agent.requests[0]?.job?.difference]).toEqual([[...'abcd'], 1, ''])
    // A finished job loses its results if it is compared later.
    await expect(compare([...'abcd'])).rejects.toMatchObject(stopped)
    expect(saved()).toEqual([])
  })

  it.each([
    ['echo none', false],
    ['echo 5', false],
    ['echo 5000000000', true],
  ])(
    'WSM-12 claims no cause for `%s`, and suggests an overflow only for large numbers',
    async (script, isSuggested) => {
      const { notes } = await (await withNative(script)).warn(['b'])
      expect(notes).toContain('The cause is not known')
      expect(/overflow|32/.test(notes.slice(notes.indexOf('The cause'), notes.indexOf('askee help')))).toBe(
        isSuggested,
      )
    },
  )

  it('WSM-9 names the times that it ignored', async () => {
    const { compare, write } = await withNative('echo 7 roots, took 31 ms')
    write('a', '7 roots, took 0 ms')
    expect((await compare(['a'])).notes).toContain(
      'no difference; ignored the times in 1 line ("31 ms" in standard output)',
    )
  })

  it.each([
    ['cat', /only the task failed.*exit code 3.*1 differs/s],
    ['exit 3', /not compared.*so did its native run/],
  ])('WSM-9 compares a failed task with the native program %s', async (script, expected) => {
    const { compare, agent } = await withNative(script)
    agent.answer = () => ({ output: encodeProgramOutput('', 3) })
    expect((await compare(['b'])).notes).toMatch(expected)
  })

  it('WSM-9 quotes the error if only the native run fails', async () => {
    const { warn } = await withNative('echo Traceback >&2; echo RecursionError >&2; exit 1')
    expect((await warn(['b'])).notes).toContain('Likely cause: only the native run failed: RecursionError')
  })

  it('WSM-9 counts a crash of the native program as a difference', async () => {
    const { compare } = await withNative('cat; ulimit -c 0; kill -SEGV $$')
    await expect(compare(['b'])).rejects.toThrow('native: SIGSEGV')
  })

  it.runIf(process.platform === 'linux' && process.arch === 'x64')(
    'WSM-9 names FMA as the cause if the native run agrees without it',
    async () => {
      const { warn } = await withNative('case $GLIBC_TUNABLES in *-FMA*) echo 2;; *) echo 2.5;; esac')
      expect((await warn(['b'])).notes).toContain('Without FMA, the native run agrees')
      expect((await warn(['c'])).notes).toContain('The cause is not known. To check: askee help')
    },
  )

  it('WSM-9 notices a missing file, and cannot change the user’s files', async () => {
    const { warn, at, write } = await withNative('cat; echo x > ref; echo hit > hits')
    write('ref', 'r'.repeat(100_000))
    expect((await warn(['a'], '--files', at('ref'))).notes).toMatch(/\(file hits\)\s+task: +\(missing\)/)
    expect(readFileSync(at('ref'))).toHaveLength(100_000)
  })

  it('WSM-9 raises no alarm for a program that depends on the time', async () => {
    const { compare } = await withNative('date +%s')
    expect(await compare(['a'])).toEqual({
      code: 0,
      notes: expect.stringContaining('varies from run to run'),
    })
  })

  it('WSM-9 ends a native run that exceeds its time', async () => {
    const { compare } = await withNative('sleep 600')
    expect((await compare(['a'], '--compare-time', '1s')).notes).toContain('took more than 1s')
  })
})
