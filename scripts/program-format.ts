/** The machine type in ELF, Mach-O and PE headers for each supported architecture. */
const MACHINES: Readonly<
  Record<string, { readonly elf: number; readonly macho: number; readonly pe: number }>
> = {
  x64: { elf: 62, macho: 0x01000007, pe: 0x8664 },
  arm64: { elf: 183, macho: 0x0100000c, pe: 0xaa64 },
}
const INTERPRETER = 3
const ELF_HEADERS = 64
const MACHO = 0xfeedfacf

/**
 * Returns why an executable cannot run on `platform` (`linux-x64`, `darwin-arm64`, …), or null if it can. Linux
 * executables must be linked statically, because they start in an empty root without a loader. That also makes them
 * work on both glibc and musl systems.
 */
export function findPlatformMismatch(bytes: Buffer, platform: string): string | null {
  const [system = '', arch = ''] = platform.split('-')
  const machine = MACHINES[arch]
  if (machine === undefined) return `unknown processor ${arch}`
  if (system === 'linux') return checkElf(bytes, machine.elf)
  if (system === 'darwin') return checkMacho(bytes, machine.macho)
  return checkPe(bytes, machine.pe)
}

function checkElf(bytes: Buffer, machine: number): string | null {
  if (bytes.byteLength < ELF_HEADERS || bytes.toString('latin1', 0, 4) !== '\x7fELF' || bytes[4] !== 2) {
    return 'not a 64-bit program of Linux'
  }
  const received = bytes.readUInt16LE(18)
  if (received !== machine) return `machine ${received}, expected ${machine}`
  const start = Number(bytes.readBigUInt64LE(32))
  const size = bytes.readUInt16LE(54)
  const count = bytes.readUInt16LE(56)
  for (let index = 0; index < count; index++) {
    if (bytes.readUInt32LE(start + index * size) === INTERPRETER) return 'linked dynamically'
  }
  return null
}

function checkMacho(bytes: Buffer, machine: number): string | null {
  if (bytes.byteLength < 8 || bytes.readUInt32LE(0) !== MACHO) return 'not a 64-bit program of macOS'
  const received = bytes.readUInt32LE(4)
  return received === machine ? null : `machine ${received}, expected ${machine}`
}

function checkPe(bytes: Buffer, machine: number): string | null {
  if (bytes.byteLength < 64 || bytes.toString('latin1', 0, 2) !== 'MZ') return 'not a program of Windows'
  const header = bytes.readUInt32LE(60)
  if (header + 6 > bytes.byteLength || bytes.toString('latin1', header, header + 2) !== 'PE') {
    return 'not a program of Windows'
  }
  const received = bytes.readUInt16LE(header + 4)
  return received === machine ? null : `machine ${received}, expected ${machine}`
}
