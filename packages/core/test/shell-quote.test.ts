import { expect, it, onTestFinished, vi } from 'vitest'
import { shellQuote } from '../src/shell-quote.ts'

it.each([
  ['C:\\R&D\\job.zip', '"C:\\R&D\\job.zip"'],
  ['\\\\server\\c$\\my data\\', '"\\\\server\\c$\\my data\\\\"'],
  ['a" & calc & "b', '"a? & calc & ?b"'],
  ['a\u201d; calc', '"a?; calc"'],
  ['$(calc).zip', '"?(calc).zip"'],
  ['%CMDCMDLINE:~-1%&calc', '"?CMDCMDLINE:~-1%&calc"'],
  ['a\ncalc', '"a?calc"'],
])('CLI-1 on Windows, %j stays one word of a suggested command', (word, quoted) => {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  onTestFinished(() => platform.mockRestore())
  expect(shellQuote(word)).toBe(quoted)
})
