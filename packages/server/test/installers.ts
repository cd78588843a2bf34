/** Files with the headers of installers, and nothing to install. */

export function createExecutable({ isSigned = false, opensInvitation = false } = {}): Buffer {
  const file = Buffer.alloc(1024)
  file.write('MZ')
  file.writeUInt32LE(128, 60)
  file.write('PE\0\0\x64\x86', 128, 'latin1')
  file.writeUInt16LE(0x20b, 152)
  if (opensInvitation) file.write('Opens the Askee invitation in its file name', 512, 'utf16le')
  if (isSigned) {
    file.writeUInt32LE(1000, 296)
    file.writeUInt32LE(24, 300)
  }
  return file
}

/** @param slots the length of each slot of the code signature, by its type. Without slots, there is no signature */
export function createDiskImage(slots: Readonly<Record<number, number>>): Buffer {
  const [signature, trailer] = [Buffer.alloc(512), Buffer.alloc(512)]
  const entries = Object.entries(slots)
  signature.writeUInt32BE(0xfade0cc0)
  signature.writeUInt32BE(entries.length, 8)
  entries.forEach(([type, length], index) => {
    signature.writeUInt32BE(Number(type), 12 + 8 * index)
    signature.writeUInt32BE(128 * (index + 1), 16 + 8 * index)
    signature.writeUInt32BE(length, 128 * (index + 1) + 4)
  })
  trailer.write('koly')
  trailer.writeBigUInt64BE(entries.length === 0 ? 0n : 512n, 304)
  return Buffer.concat([signature, trailer])
}
