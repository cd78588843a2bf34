import { utf8 } from '@askee/core'
import { instrument, surveyModule } from '@askee/wasm'
import { runInV8 } from '@askee/wasm/testing'
import { describe, expect, it } from 'vitest'
import {
  computeImageLayout,
  decodeProgramOutput,
  encodeProgramInput,
  type ProgramInput,
  prepareTask,
} from '../src/index.ts'
import { compileForWasi } from './programs/compile.ts'

const MEMORY = 64 * 2 ** 20
const program = compileForWasi('environment.c')
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

async function prepare(shared: boolean, isObserved = false): Promise<Uint8Array> {
  return (
    await prepareTask(program as Uint8Array, { memoryBytes: MEMORY, input: 'described', shared, isObserved })
  ).module
}

async function run(
  command: string,
  input: Partial<ProgramInput> = {},
  shared?: Uint8Array,
  isObserved = false,
) {
  const { bytes } = instrument(await prepare(shared !== undefined, isObserved), { maxMemoryBytes: MEMORY })
  const { trap, output, fuel } = runInV8(bytes, {
    input: encodeProgramInput({ args: ['test', ...command.split(' ')], seed: new Uint8Array(8), ...input }),
    fuel: 10n ** 10n,
    outputBytes: MEMORY,
    ...(shared && { shared }),
  })
  const { stdout, stderr, files, exitCode, report } = decodeProgramOutput(output)
  expect({ trap, exitCode }, text(stderr)).toEqual({ trap: null, exitCode: 0 })
  const paths = files.map(({ path }) => path)
  return {
    lines: text(stdout).trimEnd().split('\n'),
    stderr: text(stderr),
    files,
    paths,
    report,
    fuel: Number(fuel),
  }
}

function imageOf(contents: readonly (readonly [path: string, text: string])[]): Uint8Array {
  const { index, offsets, size } = computeImageLayout(
    contents.map(([path, { length }]) => ({ path, size: length })),
  )
  const image = Buffer.alloc(size)
  image.set(index)
  for (const [position, [, content]] of contents.entries()) image.write(content, offsets[position] as number)
  return image
}

describe.skipIf(program === undefined)('the environment of a program', () => {
  it('WSM-6 provides /dev and /tmp, hidden from listings and from the output', async () => {
    const { lines, stderr, paths } = await run('devices', { stdin: utf8('input') })
    expect(lines.slice(0, 4)).toEqual(['output', '/dev/null=', '/dev/stdin=input', '/tmp/scratch=temporary'])
    expect([stderr, paths]).toEqual(['error', []])
  })

  it('WSM-6 seeds /dev/urandom from the task input', async () => {
    const random = async (seed: number) =>
      (await run('devices', { seed: new Uint8Array(8).fill(seed) })).lines[4]
    expect(await random(1)).toBe(await random(1))
    expect(await random(1)).not.toBe(await random(2))
  })

  it('WSM-12 gives a program the date and the file times of its input and its image', async () => {
    const files = [{ path: 'own/a', bytes: utf8(''), modified: 1_700_000_000_500 }]
    const { index } = computeImageLayout([{ path: 'shared/b', size: 0, modified: 1_600_000_000_000 }])
    const times = ['own/a', 'own', 'shared/b', 'shared', 'new'].map((path) => `modified ${path}`).join(' ')
    const command = `date put new ${times} sleep-until 1800000060 date`
    const { lines } = await run(command, { date: 1_800_000_000_000, files }, index)
    expect(lines.map(Number)).toEqual([18e8, 17e8, 17e8, 16e8, 16e8, 18e8, 18e8 + 60])
  })

  it('WSM-12 starts the clocks of tasks at other fractions of a second', async () => {
    const runs = [1, 2, 3].map((n) => run('fractions', { date: 18e11, seed: new Uint8Array(8).fill(n) }))
    expect(new Set((await Promise.all(runs)).flatMap(({ lines }) => lines)).size).toBe(6)
  })

  it('WSM-6 outputs files and folders named tmp or dev if the program created them', async () => {
    expect((await run('put tmp put dev')).paths).toEqual(['tmp', 'dev'])
    expect((await run('mkdir tmp put tmp/a')).paths).toEqual(['tmp/a'])
  })

  it('WSM-12 outputs the files of the home folder, except for caches', async () => {
    const { lines, paths } = await run('put /home/a put /home/.b put /home/.cache/c count .')
    expect([lines, paths]).toEqual([['0'], ['home/a', 'home/.b']])
  })

  it('WSM-6 reports and enforces the access rights of file descriptors', async () => {
    expect((await run('rights')).paths).toEqual(['file'])
  })

  it('WSM-6 lets a file fill two thirds of the memory, at a fuel cost linear in its size', async () => {
    const [small, large] = [await run('large 4'), await run('large 40')]
    const expected = Buffer.concat(Array.from({ length: 3 }, (_, index) => Buffer.alloc(65_536, index)))
    expect(expected.equals(large.files[0]?.bytes as Uint8Array)).toBe(true)
    expect(large.fuel / small.fuel).toBeLessThan(15)
  })
})

describe.skipIf(program === undefined)('the WASI adapter with shared files', () => {
  const image = imageOf([
    ['ref/größe.fa', 'ACGT'],
    ['ref/b', 'shared'],
    ['ref/bb', ''],
    ['/usr/lib/x.zip', 'library'],
  ])

  it('CMP-11 imports shared_read only when the task has shared files', async () => {
    const imports = async (shared: boolean) =>
      surveyModule(await prepare(shared)).imports.map(({ name }) => name)
    expect(await imports(true)).toContain('shared_read')
    expect(await imports(false)).not.toContain('shared_read')
  })

  it('CMP-11 mounts files, with absolute paths hidden from listings', async () => {
    const { lines } = await run('cat ref/größe.fa cat /usr/lib/x.zip cat ref/a ls .', {}, image)
    expect(lines).toEqual([
      'ref/größe.fa=ACGT',
      '/usr/lib/x.zip=library',
      'ref/a: No such file or directory',
      'ref',
    ])
  })

  it('CMP-11 merges shared folders with input files and newly created files', async () => {
    const files = ['ref/b', 'ref/c'].map((path) => ({ path, bytes: utf8('own') }))
    const { lines, paths } = await run('put ref/d put /usr/cache cat ref/b ls ref', { files }, image)
    expect(lines).toEqual(['ref/b=own', 'b', 'c', 'd', 'bb', 'größe.fa'])
    expect(paths).toEqual(['ref/d', 'usr/cache'])
  })

  describe.for(['input', 'image'])('a file of the %s', (place) => {
    const sent = [
      ['d/a', 'first'],
      ['d/b', 'second'],
    ] as const
    const MISSING = 'd/a: No such file or directory'

    it.for([
      ['open d/a cat d/a', ['d/a=first'], {}],
      ['update d/a cat d/a', ['d/a=fXrst'], { 'd/a': 'fXrst' }],
      ['truncate d/a put d/b cat d/a', ['d/a=fi'], { 'd/a': 'fi', 'd/b': 'new' }],
      ['remove d remove d/a cat d/a ls d', ['Directory not empty', 'removed', MISSING, 'b'], {}],
      ['rename d/a c cat d/a', [MISSING], { c: 'first' }],
      ['put c rename c d/a remove d/a cat d/a', ['removed', MISSING], {}],
      ['rename d e cat d/a', [MISSING], { 'e/a': 'first', 'e/b': 'second' }],
    ] as const)("WSM-12 is the task's own copy in: %s", async ([command, expected, returned]) => {
      const own = sent.map(([path, content]) => ({ path, bytes: utf8(content) }))
      const { lines, files } = await (place === 'image'
        ? run(command, {}, imageOf(sent))
        : run(command, { files: own }))
      expect(lines).toEqual(expected)
      expect(Object.fromEntries(files.map(({ path, bytes }) => [path, text(bytes)]))).toEqual(returned)
    })
  })

  it('WSM-12 fails a task that changes a sent file which does not fit into its memory', async () => {
    const { index } = computeImageLayout([{ path: 'huge', size: 5e9 }])
    await expect(run('update huge', {}, index)).rejects.toThrow('out of memory to copy a sent file')
  })

  it('CMP-11 reports the size of a file above 4 GiB', async () => {
    const { index } = computeImageLayout([{ path: 'huge', size: 5e9 }])
    expect((await run('size huge', {}, index)).lines).toEqual(['5000000000'])
  })

  it('CMP-11 handles 100,000 files: opening one costs almost constant fuel, and listing them costs linear fuel', async () => {
    const costs = async (count: number) => {
      const many = imageOf(Array.from({ length: count }, (_, index) => [`many/${index}`, `${index}`]))
      const [opened, listed] = [await run('cat many/777', {}, many), await run('count many', {}, many)]
      expect([...opened.lines, ...listed.lines]).toEqual(['many/777=777', `${count}`])
      return { open: opened.fuel, list: listed.fuel }
    }
    const [few, many] = [await costs(1000), await costs(100_000)]
    expect(many.open / few.open).toBeLessThan(2)
    expect(many.list / few.list).toBeLessThan(120)
  })
})

describe.skipIf(program === undefined)('an observed program', () => {
  const input = { files: [{ path: 'ref/a', bytes: utf8('1') }] }

  it.for([
    ['cat ref/a put b timer', undefined],
    ['cat größe/b exists ref/c cat größe/b', { missed: ['/größe/b', '/ref/c'] }],
    ['exists b put b cat c put d rename d c', { missed: ['/b', '/c'] }],
    ['exists b/ mkdir b put d lstat c rename d c', {}],
    ['lstat c put d rename d c', { missed: ['/c'] }],
    ['remove ref/a cat ref/a remove b cat b put c rename c d cat c', undefined],
    ['ls ref ls .', { listed: ['/ref/', '/'] }],
    ['put b ls ref put c put ref/a put ref/b', { listed: ['/ref/'], missed: ['/ref/b'] }],
    ['date date', { readDate: 'yes' }],
  ] as const)('WSM-12 reports the findings of "%s", and changes no output', async ([command, expected]) => {
    const { report, fuel: _, ...observed } = await run(command, input, undefined, true)
    const usual = await run(command, input)
    expect([report, usual.report]).toEqual([expected, undefined])
    expect(usual).toMatchObject(observed)
  })

  it('WSM-12 reports a path after any number of searches for another', async () => {
    const { report } = await run(`${'exists a '.repeat(10_001)}cat b`, {}, undefined, true)
    expect(report?.missed).toEqual(['/a', '/b'])
  })

  it('WSM-12 limits the number and the length of reported paths', async () => {
    const names = ['x'.repeat(500), ...Array.from({ length: 10_050 }, (_, index) => `f${index}`)]
    const { report } = await run(names.map((name) => `cat ${name}`).join(' '), {}, undefined, true)
    expect(report?.missed).toEqual(names.slice(1, 10_001).map((name) => `/${name}`))
  })
})
