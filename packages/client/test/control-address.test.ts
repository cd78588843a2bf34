import { describe, expect, it } from 'vitest'
import { controlAddress } from '../src/index.ts'

describe('the address of a control socket', () => {
  it('CLI-1 is the same named pipe on Windows for every spelling of the socket’s path', () => {
    const pipe = controlAddress('C:\\Users\\Ada\\askee\\control.sock', 'win32')
    expect(pipe).toMatch(/^\\\\\.\\pipe\\askee-[0-9a-f]{32}$/)
    for (const spelling of [
      'c:/users/ada/askee/control.sock',
      'C:\\Users\\Ada\\askee\\keys\\..\\control.sock',
    ]) {
      expect(controlAddress(spelling, 'win32')).toBe(pipe)
    }
    expect(controlAddress('C:\\Users\\Bob\\askee\\control.sock', 'win32')).not.toBe(pipe)
    expect(controlAddress('\\\\.\\pipe\\mine', 'win32')).toBe('\\\\.\\pipe\\mine')
  })

  it('CLI-1 is the socket’s own path on systems other than Windows', () => {
    expect(controlAddress('data/control.sock', 'darwin')).toBe('data/control.sock')
    expect(controlAddress('\\\\.\\pipe\\mine', 'linux')).toBe('\\\\.\\pipe\\mine')
  })
})
