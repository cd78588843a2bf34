import { PassThrough } from 'node:stream'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { ask, askYes } from '../src/terminal/prompt.ts'

afterEach(() => vi.restoreAllMocks())

/** Replaces standard input and standard error with a terminal in which the user types `keys`. */
function typeInTerminal(keys: string): void {
  const createTerminalStream = () => Object.assign(new PassThrough(), { isTTY: true })
  const stdin = createTerminalStream()
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin as never)
  vi.spyOn(process, 'stderr', 'get').mockReturnValue(createTerminalStream() as never)
  stdin.write(keys)
}

describe('a prompt', () => {
  it('accepts yes in any letter case', async () => {
    typeInTerminal(' Yes\r')
    expect(await askYes('Grant? ')).toBe(true)
  })

  it('declines on Ctrl-C, even if yes was already typed', async () => {
    typeInTerminal('yes\x03')
    expect(await askYes('Grant? ')).toBe(false)
  })

  it('returns no answer on Ctrl-D', async () => {
    typeInTerminal('\x04')
    expect(await ask('Recovery key: ')).toBeUndefined()
  })

  it('returns no answer at the end of input while standard error is redirected', async () => {
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(new PassThrough().end() as never)
    vi.spyOn(process, 'stderr', 'get').mockReturnValue(new PassThrough() as never)
    expect(await ask('Recovery key: ')).toBeUndefined()
  })
})
