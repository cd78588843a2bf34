import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { concat, digestOf, utf8 } from '@askee/core'
import { encodeProgramInput } from '@askee/wasi'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { runProgramCommand } from '../src/commands/jobs/run.ts'
import { printToStdout } from '../src/terminal/output.ts'
import { encodeOutputRecord, encodeProgramOutput } from './mock-agent.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
  writeStdout: vi.fn(),
}))

/** Converts Windows' quotes, and the paths of local files. A task's own arguments must not depend on the system. */
function toPosixCommand(line: string): string {
  return line
    .replace(/ [<#] .*/, (files) => files.replaceAll('\\', '/').replace(/"([\w./]+)"/g, '$1'))
    .replaceAll('"', "'")
}

/** Sets up a researcher's folder, and makes it the current directory. */
async function inFolder(files: Record<string, string> = {}) {
  const one = await createResearcherFixture(files)
  const before = process.cwd()
  process.chdir(one.at('.'))
  onTestFinished(() => process.chdir(before))
  const run = (line: string) => one.call(runProgramCommand(), ...line.split(' '))
  const commands = async (line: string): Promise<string[]> => {
    vi.mocked(printToStdout).mockClear()
    await run(`--dry-run ${line}`)
    const lines = vi.mocked(printToStdout).mock.calls.map(([line]) => line)
    return process.platform === 'win32' ? lines.map(toPosixCommand) : lines
  }
  /** The inputs of the last campaign. */
  const inputs = (): Buffer[] =>
    (one.agent.requests.at(-1)?.inputs ?? []).map((input) =>
      Buffer.from((input as { base64: string }).base64, 'base64'),
    )
  return { ...one, run, commands, inputs }
}

describe('the commands of askee run', () => {
  it('CMP-9 are generated for every combination of table row and sweep value', async () => {
    const { commands, agent, at } = await inFolder({ 't.csv': 'Sample Id,k\na,1\nb c,2\n' })
    expect(
      await commands('--params t.csv --sweep s=1..2 --env K={k} --output-dir out -- {sample_id} -s{s} {{k}}'),
    ).toEqual(["K=1 p a -s1 '{k}'", "K=1 p a -s2 '{k}'", "K=2 p 'b c' -s1 '{k}'", "K=2 p 'b c' -s2 '{k}'"])
    expect([agent.requests, existsSync(at('out'))]).toEqual([[], false])
  })

  it('CMP-9 support the placeholders of GNU parallel', async () => {
    const { commands } = await inFolder({ 'd/a.tar.gz': '' })
    expect(await commands('--each d/a.tar.gz -- {} {.} {/} {//} {/.} {#}')).toEqual([
      'p d/a.tar.gz d/a.tar a.tar.gz d a.tar 1  # with d/a.tar.gz',
    ])
    expect(await commands('--each d/a.tar.gz -- {}')).toEqual(['p a.tar.gz  # with d/a.tar.gz'])
    expect(await commands('--each d/a.tar.gz -- -o {/.}.txt')).toEqual(['p -o a.tar.txt < d/a.tar.gz'])
    expect(await commands('--sweep n=4 -- {}')).toEqual(['p 4'])
  })

  it.each([
    ['{}', "--in=Main$$1$&$'.txt\0@@\0{x}\0"],
    ['@@', "--in={}\0Main$$1$&$'.txt\0{x}\0"],
  ])(
    'CMP-9 have the input’s name in place of %s, and of nothing else, if --placeholder selects that text',
    async (placeholder, args) => {
      const { run, inputs } = await inFolder({ "in/Main$$1$&$'.txt": '' })
      await run(`--input-dir in --placeholder ${placeholder} -- --in={} @@ {x}`)
      expect(String(inputs())).toContain(args)
    },
  )

  it.each([
    ['a,b\n1,2\n', '{c}', /\{c\} is no parameter; there are \{a\}, \{b\}/],
    ['a;b\n1;0,5\n', '{b}', /line 2, column b: 0,5 may have a decimal comma/],
    ['a\n"1,250.5"\n', '{a}', /line 2, column a: a program would misread 1,250.5/],
    ['a\n/unmounted/x.fq\n', '{a}', /column a: there is no file .unmounted/],
    ['a\n−3\n', '{a}', /would misread −3/],
    ['a,b\n,-\nx,1\n', '{a}{b}', /looks like the units/],
    ['5,6\n1,2\n', '{1}', /starts with 5, 6\. .* --no-header/],
    ['alice,red\nbob,blue\n', '{1}', /starts with alice, red\. .* --no-header/],
    ['a\nx.fq\ny.fq\n', '{a}', /line 3, column a: there is no file y.fq/],
  ])(
    'CMP-9 are refused for the invalid combination of table %j and arguments %s',
    async (table, word, message) => {
      const { commands } = await inFolder({ 't.csv': table, 'x.fq': '' })
      await expect(commands(`--params t.csv -- ${word}`)).rejects.toThrow(message)
    },
  )
})

describe('the files of a task', () => {
  it('CMP-9 include the files that the task’s table row names, even if a path is relative to the table’s folder', async () => {
    const table = 'r1,r2,unused\nr/1.fq,2.fq,secret.txt\n'
    const { run, inputs } = await inFolder({
      's/t.csv': table,
      'r/1.fq': 'ONE',
      's/2.fq': 'TWO',
      'secret.txt': 'SECRET',
    })
    await run('--params s/t.csv -- {r1} {r2}')
    expect(String(inputs())).toMatch(/r\/1\.fq.2\.fq.*ONETWO$/s)
  })

  it('CMP-9 do not collide when a parameter names a file with the same name as the input', async () => {
    const { commands } = await inFolder({
      'new/a.fa': '',
      'a.fa': '',
      'test/x': '',
      't.csv': 'n,k\n5,6\n1,2\n',
    })
    expect(await commands('--each new/a.fa --sweep ref=a.fa -- {} {ref}')).toEqual([
      'p a.fa 1/a.fa  # with new/a.fa a.fa',
    ])
    expect(await commands('--sweep mode=test,train -- {mode}')).toEqual(['p test', 'p train'])
    expect(await commands('--params t.csv -- {1} {2}')).toEqual(['p 5 6', 'p 1 2'])
  })

  it('CMP-9 include a whole folder if --each names only folders', async () => {
    const { run, inputs, results } = await inFolder({ 's/a/x': 'AX', 's/a/sub/y': 'AY', 's/b/x': 'BX' })
    await run('--each s/* --output-dir out -- {}/x')
    expect(inputs().map(String)).toEqual([
      expect.stringMatching(/a\/x\0.*AYAX$/s),
      expect.stringMatching(/BX$/),
    ])
    expect(Object.keys(results())).toEqual(['a.out', 'b.out'])
    await expect(run('--each s/a')).rejects.toThrow(/cannot be standard input/)
  })

  it('CMP-11 are sent once as shared data if they are large', async () => {
    const { run, write, agent, inputs } = await inFolder({ a: '1', 'ref/db': 'x'.repeat(100_000) })
    const line = '--each a --files ref --output-dir out'
    await run(line)
    await run(line)
    expect(agent.requests).toMatchObject([{ shared: { bytes: expect.closeTo(100_000, -3) } }])
    expect(inputs()[0]?.byteLength).toBeLessThan(100)
    write('ref/db', 'y'.repeat(100_000))
    await run(line)
    expect(agent.requests).toHaveLength(2)
  })

  it('CMP-11 do not prevent reusing a result from an earlier version, which sent --files under their base names', async () => {
    const { run, write, agent } = await inFolder({ a: '1', 'scripts/q.py': 'Q', 'out/a.out': 'old' })
    const seed = createHash('sha256').update('1').digest()
    const files = [{ path: 'q.py', bytes: utf8('Q') }]
    const input = digestOf(encodeProgramInput({ args: ['p', 'q.py'], stdin: utf8('1'), files, seed }))
    const key = digestOf(utf8(`${digestOf(ARGUMENT_PRINTER_PROGRAM)},${input},1,any,strict`))
    write('out/.askee-run.json', JSON.stringify({ a: { key, campaign: 'gone', index: 0, failure: null } }))
    await run('--each a --files scripts/*.py --output-dir out -- q.py')
    expect(agent.requests).toEqual([])
  })
})

it('CMP-9 result files are updated when a campaign corrects or withdraws a result, even in a later run', async () => {
  const { run, agent, results } = await inFolder({ a: '1', b: '2' })
  await run('--each a b --output-dir out')
  const output = Buffer.from(encodeProgramOutput('right')).toString('base64')
  const corrected = {
    type: 'accepted',
    index: 0,
    trap: null,
    digest: '0'.repeat(64),
    output,
    corrected: true,
  }
  agent.later = [corrected, { type: 'undecidable', index: 1, reason: 'lie', withdrawn: true }]
  const { notes } = await run('--each a b --output-dir out')
  expect(notes).toMatch(/^(?=.*corrected a: )(?=.*withdrew b: )/s)
  expect([results()['a.out'], agent.requests.map(({ inputs }) => inputs.length)]).toEqual(['right', [2, 1]])
})

describe('a result that is in doubt', () => {
  it('CMP-20 leaves the folder, and a repeated command waits for its recomputation', async () => {
    const { run, agent, results } = await inFolder({ a: '1', b: '2' })
    await run('--each a b --output-dir out')
    const onCancel = vi.fn()
    Object.assign(agent, { reopened: [1], isStalled: true, onCancel })
    await expect(run('--each a b --output-dir out')).rejects.toThrow('interrupted')
    expect([Object.keys(results()), agent.requests.length, onCancel.mock.calls]).toEqual([['a.out'], 1, []])
  })

  it('CMP-20 leaves the folder even if the command is about another task', async () => {
    const { run, agent, results } = await inFolder({ a: '1', b: '2' })
    await run('--each a b --output-dir out')
    agent.reopened = [1]
    const { notes } = await run('--each a --output-dir out')
    expect([Object.keys(results()), notes]).toEqual([['a.out'], expect.stringContaining('withdrew b: ')])
  })
})

it.for([
  { before: '--f 2', after: '--f 1', tolerates: 0, campaigns: 1 },
  { before: '--f 1', after: '--assurance adaptive', tolerates: 0, campaigns: 1 },
  { before: '--engines diverse', after: '--f 1', tolerates: 0, campaigns: 1 },
  { before: '--f 1', after: '--f 2', tolerates: 10, campaigns: 1 },
  { before: '--f 1', after: '--f 2', tolerates: 1, campaigns: 2 },
  { before: '--assurance adaptive', after: '--f 1', tolerates: 0, campaigns: 2 },
  { before: '--f 2', after: '--engines diverse', tolerates: 10, campaigns: 2 },
  { before: '--f 1', after: '--assurance strict', tolerates: 10, campaigns: 1 },
  { before: '--f 1', after: '--f 2', tolerates: 10, own: true, campaigns: 1 },
  { before: '--f 1', after: '--assurance strict --f 0', tolerates: 10, own: true, campaigns: 1 },
  { before: '--f 1', after: '--assurance strict', tolerates: 10, own: true, campaigns: 2 },
  { before: '--f 2', after: '--assurance strict --f 2', tolerates: 1, campaigns: 2 },
  { before: '--f 2', after: '--assurance strict --f 2', tolerates: 2, campaigns: 1 },
])('CMP-20 a change of verification keeps only the results that satisfy it: %o', async (one) => {
  const { run, agent, results } = await inFolder({ a: '1' })
  agent.verification = { tolerates: one.tolerates, ...(one.own && { own: true }) }
  await run(`--each a --output-dir out ${one.before}`)
  agent.verification = { tolerates: 0 }
  const { notes } = await run(`--each a --output-dir out ${one.after}`)
  const [backup = ''] = /\.askee-replaced-\w+/.exec(notes) ?? []
  const moved = one.campaigns === 2 && { [`${backup || 'unannounced'}/a.out`]: '1' }
  expect([agent.requests.length, results()]).toEqual([one.campaigns, { 'a.out': '1', ...moved }])
})

it.skipIf(process.platform === 'win32')('CMP-9 follows the umask in the whole output folder', async () => {
  const { run, agent } = await inFolder({ a: '1' })
  const before = process.umask(0o002)
  onTestFinished(() => void process.umask(before))
  agent.verification = { tolerates: 1 }
  await run('--each a --output-dir out --f 1')
  expect((await run('--each a --output-dir out --f 2')).notes).toContain('.askee-replaced-')
  const modes = readdirSync('out', { recursive: true, encoding: 'utf8' }).map((name) =>
    (statSync(join('out', name)).mode & 0o777).toString(8),
  )
  expect(new Set(modes)).toEqual(new Set(['664', '775']))
})

it('CMP-20 a change to strict applies to repeated rows too', async () => {
  const { run, agent } = await inFolder({ 't.csv': 'k\n1\n1\n1\n' })
  agent.verification = { tolerates: 10, own: true }
  await run('--params t.csv --output-dir out -- {k}')
  await run('--params t.csv --output-dir out --assurance strict -- {k}')
  expect(agent.requests.map(({ inputs }) => inputs.length)).toEqual([3, 3])
})

it('CMP-20 a change to strict cancels the audited campaign that is running', async () => {
  const { run, agent } = await inFolder({ a: '1' })
  const onCancel = vi.fn()
  // The mock's cancelled campaigns have all their results.
  Object.assign(agent, { isStalled: true, onCancel, verification: { tolerates: 10, own: true } })
  await expect(run('--each a --output-dir out')).rejects.toThrow('interrupted')
  agent.isStalled = false
  await run('--each a --output-dir out --assurance strict')
  // A request omits the agent's default, which is strict.
  expect(agent.requests.map(({ assurance }) => assurance)).toEqual(['audited', undefined])
  expect(onCancel).toHaveBeenCalledOnce()
})

describe('a run with parameters', () => {
  it('CMP-9 treats duplicate rows as separate tasks with different random seeds', async () => {
    const { run, write, inputs, results } = await inFolder({ 't.csv': 'id,k\na,1\na,1\n' })
    await run('--params t.csv --output-dir out -- {k}')
    expect(new Set(inputs().map((input) => input.toString('hex', 4, 12))).size).toBe(2)
    write('t.csv', 'id,k\nb,2\na,1\na,1\n')
    await run('--params t.csv --output-dir out -- {k}')
    expect([inputs().length, Object.keys(results())]).toEqual([1, ['a.out', 'a~2.out', 'b.out']])
  })

  it('CMP-9 writes each task’s parameters and outcome to results.csv', async () => {
    const { run, agent } = await inFolder({ 't.csv': 'id;status\n007;=1+1\n008;-2,5 "x"\n' })
    const codes = [0, 3]
    agent.answer = () => ({ output: encodeProgramOutput('', codes.shift()) })
    await run('--params t.csv --output-dir out -- {id}')
    expect(readFileSync('out/results.csv', 'utf8').split('\n')).toEqual([
      'id,status,askee_status,exit_code,cpu_seconds,output,error',
      "007,'=1+1,ok,0,1.500,007.out,",
      `008,"'-2,5 ""x""",failed,3,1.500,008.failed/stdout,exit code 3`,
      '',
    ])
  })

  it('CMP-9 passes the original values when results.csv is the next job’s table', async () => {
    const { run } = await inFolder({
      't.csv': `k\n-/-\n-O2\n'=1\nx;=1+1\n#1\ntotal\n`.replaceAll('\n', ',n\n'),
    })
    const commands = async (line: string): Promise<unknown[]> => {
      vi.mocked(printToStdout).mockClear()
      await run(`${line} --dry-run -- {k}`)
      return vi.mocked(printToStdout).mock.calls.flat()
    }
    await run('--params t.csv --literal --output-dir out -- {k}')
    const original = await commands('--params t.csv --literal')
    expect(original.join()).toMatch(/-O2.*x;=1\+1.*total/s)
    expect(await commands('--params out/results.csv')).toEqual(original)
  })

  it('CMP-9 warns if a user’s table has an apostrophe that may have protected a cell', async () => {
    const { run, inputs } = await inFolder({ 't.csv': "k\n'tis\n'-O2\n" })
    expect((await run('--params t.csv -- {k}')).notes).toContain(
      "line 3, column k: the program gets '-O2 with",
    )
    expect(inputs().map((input) => /'(?:tis|-O2)/.test(String(input)))).toEqual([true, true])
  })

  it('CMP-9 keeps the results of volunteers and their table when it is repeated with --local', async () => {
    const { run, results, agent, at } = await inFolder()
    const line = '--sweep n=1,2 --output-dir out -- {n}'
    const state = () => [results(), readFileSync(at('out/results.csv'), 'utf8'), agent.requests.length]
    await run(line)
    const before = state()
    for (const local of [line, `--f 2 ${line}`, `${line} other`]) {
      const { notes } = await run(`--local ${local}`)
      expect([state(), notes.includes('from another program')]).toEqual([before, local !== line])
    }
    await run(line)
    expect(state()).toEqual(before)
  })

  it('WSM-12 sets aside the result that an edited row leaves behind', async () => {
    const { run, write, at } = await inFolder({ 't.csv': 'id,k\nA,1\nB,2\n' })
    const line = '--params t.csv --output-dir out -- {k}'
    await run(line)
    write('t.csv', 'id,k\nA,1\nA,5\nB,3\n')
    expect((await run(line)).notes).toMatch(/moved out.B\.out to .*: this command has no such task/)
    expect(existsSync(at('out/B.out'))).toBe(false)
    expect((await run(line)).notes).not.toContain('moved')
  })

  it('CMP-9 never overwrites a results.csv that the user created', async () => {
    const { run, results } = await inFolder({ 'out/results.csv': 'mine' })
    await run('--sweep n=1 --output-dir out -- {n}')
    await run('--sweep n=1 --output-dir out -- {n}')
    expect(results()).toEqual({
      'n=1.out': '',
      'results-2.csv': expect.stringContaining('1,ok'),
    })
    expect(readFileSync('out/results.csv', 'utf8')).toBe('mine')
  })

  it('CMP-9 writes a table for --each too, which a later job gets only if it names it', async () => {
    const { run, inputs } = await inFolder({ '=a': '1' })
    await run('--each =a --output-dir out')
    expect(readFileSync('out/results.csv', 'utf8')).toBe(
      "input,status,exit_code,cpu_seconds,output,error,answer\n'=a,ok,0,1.500,'=a.out,,1\n",
    )
    const sendsTable = async (line: string): Promise<boolean[]> => {
      await run(line)
      return inputs().map((input) => input.includes('cpu_seconds'))
    }
    expect(await sendsTable('--input-dir out --files out')).toEqual([false])
    expect(await sendsTable('--files out/results.csv')).toEqual([true])
  })

  it.each([
    ['--sweep task=1 -- {task}', true],
    ['--sweep item=1 -- {item}', true],
    ['--sweep input=1 -- {input}', true],
    ['--params t.csv -- {task}', true],
    ['--each input=1', false],
  ])(
    'CMP-9 sends the table of %s with its folder: %s, also if only its digest is stored',
    async (line, isSent) => {
      const { run, inputs, write, at } = await inFolder({ 't.csv': 'task\na\n', 'input=1': '' })
      await run(`--output-dir out ${line}`)
      const written = readFileSync(at('out/.askee-tables'), 'utf8')
      for (const text of [written, written.replaceAll(/ .*/g, '')]) {
        write('out/.askee-tables', text)
        await run('--files out')
        expect(inputs().map((input) => input.includes('cpu_seconds'))).toEqual([isSent])
      }
    },
  )

  it('CMP-9 takes generated tables as inputs only if --each names them', async () => {
    const { run, inputs, at } = await inFolder()
    for (const n of [1, 2]) await run(`--sweep n=${n} --output-dir t${n} -- {n}`)
    await run('--each t*/results.csv --output-dir t3')
    expect(inputs().map((input) => input.includes('cpu_seconds'))).toEqual([true, true])
    await run('--each t*/results.csv --output-dir t3')
    expect(readFileSync(at('t3/results.csv'), 'utf8').match(/,ok,/g)).toHaveLength(2)
    await expect(run('--each t1/*.csv')).rejects.toThrow('as in --each FOLDER/results.csv')
    await expect(run('--each t1/results.csv --output-dir t1')).rejects.toThrow('another --output-dir')
  })
})

describe('a table or sweep', () => {
  it.each(['1-100', '1:100', '0:0.1:1', '[1,2]', 'range(9)', 'a..z', '1 s=2'])(
    'CMP-11 with s=%s needs --literal',
    async (values) => {
      const { commands } = await inFolder()
      await expect(commands(`--sweep s=${values} -- {s}`)).rejects.toThrow(/Write a range as s=1..100/)
      expect(await commands(`--literal --sweep s=${values} -- {s}`)).not.toEqual([])
    },
  )

  it('CMP-11 finds all paths of a column in one folder, and warns if there are none', async () => {
    const { commands, run } = await inFolder({
      'a.fq': '',
      'n/a.fq': '',
      'n/b.fq': '',
      'n/t.csv': 'f,g\na.fq,x.fq\nb.fq,y.fq\n',
    })
    expect(await commands('--params n/t.csv -- {f}')).toEqual([
      'p a.fq  # with n/a.fq',
      'p b.fq  # with n/b.fq',
    ])
    expect((await run('--params n/t.csv -- {g}')).notes).toContain('warning: column g: there is no file x.fq')
    expect((await run('--params n/t.csv -- -o {g}')).notes).not.toContain('warning')
  })

  it.each([
    ['a second row of a sample', 'id,k\nA,1\nB,1', '1', 'id,k\nA,2\nA,1\nB,1', '1', 1],
    ['a file with a known base name', 'k\nx/r.fq\ny/r.fq', '1', 'k\nz/r.fq\nx/r.fq\ny/r.fq', '1', 1],
    ['a finer step', 'k\nA', '0..1..0.5', 'k\nA', '0..1..0.25', 2],
    ['another value for duplicate rows', 'k\nA\nA', '1..2', 'k\nA\nA', '1..3', 2],
  ])('CMP-11 that gains %s computes only what is new', async (_, table, values, longer, more, added) => {
    for (const recordsRows of [true, false]) {
      const { run, write, agent, results } = await inFolder({
        't.csv': table,
        'x/r.fq': '',
        'y/r.fq': '',
        'z/r.fq': '',
      })
      let count = 0
      agent.answer = () => ({ output: encodeProgramOutput(String(count++)) })
      const sweep = (list: string) => run(`--params t.csv --sweep s=${list} --output-dir out -- {k} {s}`)
      await sweep(values)
      const before = results()
      const log = 'out/.askee-run.jsonl'
      if (!recordsRows) write(log, readFileSync(log, 'utf8').replace(/"row":"\w+",/g, ''))
      write('t.csv', longer)
      await sweep(more)
      await sweep(more)
      expect(agent.requests.slice(1).map(({ inputs }) => inputs.length)).toEqual([added])
      expect(results()).toMatchObject(before)
      expect(Object.keys(results())).toHaveLength(Object.keys(before).length + added)
    }
  })
})

describe.skipIf(process.platform === 'win32')('a link', () => {
  const files = { 'ref/a': 'A', 'private/b': 'SECRET', 't.csv': 'f\nref\n' }

  it.each([
    ['..', '--files ref'],
    ['..', '--files ref/*'],
    ['../private/b', '--each ref -- {}'],
    ['../private', '--params t.csv -- {f}'],
  ])('CMP-11 to %s is refused with %s, unless it is to be followed', async (target, line) => {
    const { run, agent } = await inFolder(files)
    symlinkSync(target, 'ref/link')
    await expect(run(line)).rejects.toThrow(/link ref.link leads to .* outside what you named/)
    expect(agent.requests).toEqual([])
    expect((await run(`--dry-run --follow-links ${line}`)).notes).toMatch(/ 6 {2}ref.link\S* -> \S*private.b/)
  })

  it('CMP-11 that is an input gives a warning, unless its target was named too', async () => {
    const { run } = await inFolder(files)
    symlinkSync('../private/b', 'ref/link')
    expect((await run('--input-dir ref')).notes).toMatch(/warning: ref.link leads to .*private.b/)
    expect((await run('--input-dir ref --files ref private')).notes).not.toContain('warning')
  })
})

it('CMP-9 the files that a task writes are kept and named without an output folder', async () => {
  const { run, agent } = await inFolder()
  const file = encodeOutputRecord(3, utf8('\x01\0\0\0f42'))
  agent.answer = () => ({ output: concat(file, encodeProgramOutput('')) })
  const [, folder = ''] = /wrote f to (.*askee-files-.*);/.exec((await run('--f 1')).notes) ?? []
  expect(readFileSync(join(folder, 'f'), 'utf8')).toBe('42')
  rmSync(dirname(folder), { recursive: true })
})
