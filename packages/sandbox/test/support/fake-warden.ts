import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeNumericFrameHeader } from '../../src/frames.ts'
import { WARDEN_FRAME_TYPE_CODES, type WardenFrameName } from '../../src/native/warden-frames.ts'

const FOLDERS: string[] = []

/** Removes the programs that `writeFakeWarden` wrote. */
export async function removeFakeWardens(): Promise<void> {
  await Promise.all(FOLDERS.splice(0).map((folder) => rm(folder, { recursive: true, force: true })))
}

/** Encodes a warden frame (PROTOCOL.md) as a hexadecimal string. */
export function encodeFrameAsHex(name: WardenFrameName, payload: Uint8Array | string = ''): string {
  const bytes = Buffer.from(payload)
  return Buffer.concat([
    encodeNumericFrameHeader(WARDEN_FRAME_TYPE_CODES[name], bytes.byteLength),
    bytes,
  ]).toString('hex')
}

/**
 * Writes a fake warden. It reads POLICY, runs `script`, and waits for KILL or the end of stdin. The script can use
 * `say` (sends hex bytes), `count` (the number of earlier starts) and `policy`.
 */
export async function writeFakeWarden(script: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'askee-fake-warden-'))
  FOLDERS.push(folder)
  const path = join(folder, 'askee-warden')
  // Node's path may contain a space, which the first line cannot. To Node, the second line is a string and a comment.
  const code = `#!/bin/sh
    ':' //; exec "${process.execPath}" "$0" "$@"
    const fs = require('node:fs')
    const say = (hex) => fs.writeSync(1, Buffer.from(hex, 'hex'))
    const log = ${JSON.stringify(join(folder, 'started'))}
    fs.appendFileSync(log, '.')
    const count = fs.statSync(log).size - 1
    const header = Buffer.alloc(8)
    fs.readSync(0, header)
    const payload = Buffer.alloc(header.readUInt32LE(4))
    fs.readSync(0, payload)
    const policy = payload.toString()
    ${script}
    process.stdin.on('data', (data) => { if (data.includes(Buffer.from('414b0144', 'hex'))) process.exit(0) })
    process.stdin.on('end', () => process.exit(0))`
  await writeFile(path, code)
  await chmod(path, 0o700)
  return path
}
