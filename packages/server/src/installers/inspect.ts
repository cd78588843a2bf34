/** Finds out what an installer is, from its content where the format allows that, and otherwise from its name. */
import { type FileHandle, open } from 'node:fs/promises'
import { basename } from 'node:path'
import { gunzipSync } from 'node:zlib'

/** The kind and the system of each file name ending. The systems `node` and `python` stand for every operating system. */
export const INSTALLER_ENDINGS = {
  '.exe': { kind: 'exe', system: 'windows' },
  '.msi': { kind: 'msi', system: 'windows' },
  '.dmg': { kind: 'dmg', system: 'mac' },
  '.pkg': { kind: 'pkg', system: 'mac' },
  '.app.tar.gz': { kind: 'app-archive', system: 'mac' },
  '.deb': { kind: 'deb', system: 'linux' },
  '.rpm': { kind: 'rpm', system: 'linux' },
  '.tgz': { kind: 'npm', system: 'node' },
} as const

type Format = (typeof INSTALLER_ENDINGS)[keyof typeof INSTALLER_ENDINGS]

export interface InstallerProperties {
  readonly kind: Format['kind']
  readonly system: Format['system']
  readonly processor: 'x64' | 'arm64' | 'any' | 'unknown'
  /** Whether the file contains a signature, and for `notarized` Apple's ticket too. Only the operating system verifies them. */
  readonly signature: 'none' | 'signed' | 'notarized' | 'unknown'
  /** Whether it installs the desktop app, and not only the command. */
  readonly hasApp: boolean
  /** Whether the installer opens the invitation in its file name. */
  readonly opensInvitation: boolean
  /** In bytes. Absent if the file was not read. */
  readonly size?: number
}

type Observations = Partial<InstallerProperties>
type Read = (position: number, length: number) => Promise<Buffer>

/** Covers the resources of an NSIS installer, and the control file of a Debian package. */
const HEAD_BYTES = 512 * 1024
/** The comment that `installers/windows/invitation.nsh` puts into an installer's version information. */
const OPENS_INVITATION = Buffer.from('Opens the Askee invitation in its file name', 'utf16le')
const PE_MACHINES: Readonly<Record<number, 'x64' | 'arm64'>> = { 34404: 'x64', 43620: 'arm64' }
const DISK_IMAGE_TRAILER_BYTES = 512
const CMS_SLOT = 0x10000
const TICKET_SLOT = 0x10002

/** Returns what a file's name reveals, or undefined if it is not the name of an installer. */
export function describeInstallerName(name: string): InstallerProperties | undefined {
  const format = Object.entries(INSTALLER_ENDINGS).find(([ending]) =>
    name.toLowerCase().endsWith(ending),
  )?.[1]
  if (format === undefined) return undefined
  const isCommand = format.kind === 'npm' || name.startsWith('askee_') || name.includes('-browser')
  return {
    ...format,
    processor: format.kind === 'npm' ? 'any' : parseProcessor(name),
    signature: format.kind === 'npm' ? 'none' : 'unknown',
    hasApp: !isCommand,
    opensInvitation: false,
  }
}

/** Returns the properties of an installer, or undefined if the file has no installer's name or cannot be read. */
export async function inspectInstaller(path: string): Promise<InstallerProperties | undefined> {
  const named = describeInstallerName(basename(path))
  const file = named && (await open(path).catch(() => undefined))
  if (named === undefined || file === undefined) return undefined
  try {
    const stats = await file.stat()
    if (!stats.isFile()) return undefined
    // The readers throw for a truncated or malformed file, about which only its name is known then.
    const observed = await observe(named.kind, readerOf(file), stats.size).catch(() => ({}))
    return { ...named, ...observed, size: stats.size }
  } finally {
    await file.close()
  }
}

async function observe(kind: Format['kind'], read: Read, size: number): Promise<Observations> {
  if (kind === 'exe') return observeExecutable(await read(0, HEAD_BYTES), size)
  if (kind === 'deb') return observeDebianPackage(await read(0, HEAD_BYTES))
  return kind === 'dmg' ? observeDiskImage(read, size) : {}
}

function observeExecutable(head: Buffer, size: number): Observations {
  const header = head.readUInt32LE(60)
  if (head.toString('latin1', 0, 2) !== 'MZ' || head.toString('latin1', header, header + 4) !== 'PE\0\0')
    return {}
  // The certificate table is the fifth data directory. The directories begin later in a 64-bit file.
  const table = header + 24 + (head.readUInt16LE(header + 24) === 0x20b ? 112 : 96) + 4 * 8
  const [offset, length] = [head.readUInt32LE(table), head.readUInt32LE(table + 4)]
  // A 32-bit installer may contain programs for any CPU.
  const processor = PE_MACHINES[head.readUInt16LE(header + 4)]
  return {
    ...(processor && { processor }),
    signature: length > 0 && offset + length <= size ? 'signed' : 'none',
    opensInvitation: head.includes(OPENS_INVITATION),
  }
}

/** A Debian package is an `ar` archive, whose second member is a tar archive with the control file. */
function observeDebianPackage(head: Buffer): Observations {
  if (!head.toString('latin1', 0, 21).startsWith('!<arch>\ndebian-binary')) return {}
  const member = head.toString('latin1', 72, 132)
  const content = head.subarray(132, 132 + Number(member.slice(48, 58)))
  const tar = member.startsWith('control.tar.gz')
    ? gunzipSync(content, { maxOutputLength: HEAD_BYTES })
    : content
  const field = (name: string): string | undefined =>
    new RegExp(`[\\0\\n]${name}: (\\S+)`).exec(tar.toString('latin1'))?.[1]
  const [name, architecture] = [field('Package'), field('Architecture')]
  return {
    // apt verifies the signatures of repositories, but none of a single file.
    signature: 'none',
    ...(name && { hasApp: name !== 'askee' }),
    ...(architecture && { processor: parseProcessor(architecture) }),
  }
}

/** The trailer of a disk image points to its code signature, which begins with an index of typed slots. */
async function observeDiskImage(read: Read, size: number): Promise<Observations> {
  const trailer = await read(Math.max(0, size - DISK_IMAGE_TRAILER_BYTES), DISK_IMAGE_TRAILER_BYTES)
  if (trailer.toString('latin1', 0, 4) !== 'koly') return {}
  const [offset, length] = [Number(trailer.readBigUInt64BE(296)), Number(trailer.readBigUInt64BE(304))]
  if (length === 0) return { signature: 'none' }
  const blob = offset < size ? await read(offset, Math.min(length, HEAD_BYTES)) : Buffer.alloc(0)
  if (blob.readUInt32BE(0) !== 0xfade0cc0) return {}
  const slots = new Set<number>()
  for (let index = 0; index < blob.readUInt32BE(8); index++) {
    // An ad hoc signature has a CMS slot with only its header of 8 bytes.
    const slotLength = blob.readUInt32BE(blob.readUInt32BE(16 + 8 * index) + 4)
    if (slotLength > 8) slots.add(blob.readUInt32BE(12 + 8 * index))
  }
  if (!slots.has(CMS_SLOT)) return { signature: 'none' }
  return { signature: slots.has(TICKET_SLOT) ? 'notarized' : 'signed' }
}

function parseProcessor(text: string): InstallerProperties['processor'] {
  if (/arm64|aarch64/i.test(text)) return 'arm64'
  return /x64|amd64|x86_64/i.test(text) ? 'x64' : 'unknown'
}

function readerOf(file: FileHandle): Read {
  return async (position, length) => {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position)
    return buffer.subarray(0, bytesRead)
  }
}
