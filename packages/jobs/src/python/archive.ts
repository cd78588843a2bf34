/** The zip archive with the library of a Python runtime. */
import { open, readFile } from 'node:fs/promises'
import { deflateRawSync, inflateRawSync } from 'node:zlib'

/** The exit code of a task that imports an omitted package. */
export const OMITTED_PACKAGE_EXIT_CODE = 121
const LOCAL_HEADER_BYTES = 30
/** The source of an omitted module. It exits, because the task could catch an exception and give another answer. */
const STUB = String.raw`import posix
try: posix.write(2, "{0} was not sent to volunteers. Add this line to your code: import {0}\n".format(__name__.split(".")[0]).encode())
finally: posix._exit(${OMITTED_PACKAGE_EXIT_CODE})`
/** The header of a `.pyc` file of Python 3.15. */
const PYC_HEADER = '520e0d0a'.padEnd(32, '0')
/**
 * The bytes before and after the string's length and content in Python 3.15's
 * `marshal.dumps(compile('exec("…")', "", "exec").replace(co_linetable=b"", co_name="", co_qualname=""), 2)`.
 */
const EXEC_CODE = [
  '6300000000000000000000000003000000000000007318000000800000005c001f00510032010000000000001d0050072100280100000075',
  '2801000000750400000065786563280000000073000000007500000000750000000075000000000100000073000000007300000000',
] as const

interface ZipEntry {
  readonly name: string
  /** The offset of the file's local header. */
  readonly offset: number
  readonly storedBytes: number
}

/** Lists the files in a zip archive. Returns an empty list if the archive has no central directory. */
export async function listZipEntries(path: string): Promise<ZipEntry[]> {
  await using file = await open(path)
  const read = async (position: number, length: number): Promise<Buffer> =>
    (await file.read(Buffer.alloc(length), 0, length, position)).buffer
  const { size } = await file.stat()
  const tail = await read(Math.max(0, size - 66_000), Math.min(size, 66_000))
  const end = tail.lastIndexOf('PK\x05\x06', -22)
  if (end < 0) return []
  const directory = await read(tail.readUInt32LE(end + 16), Math.min(size, tail.readUInt32LE(end + 12)))
  const entries: ZipEntry[] = []
  for (let at = 0; at + 46 <= directory.byteLength;) {
    const nameEnd = at + 46 + directory.readUInt16LE(at + 28)
    const [offset, storedBytes] = [directory.readUInt32LE(at + 42), directory.readUInt32LE(at + 20)]
    entries.push({ name: directory.toString('utf8', at + 46, nameEnd), offset, storedBytes })
    at = nameEnd + directory.readUInt16LE(at + 30) + directory.readUInt16LE(at + 32)
  }
  return entries
}

/** Returns the content of a file in a zip archive. */
export async function readZipEntry(path: string, { offset, storedBytes }: ZipEntry): Promise<Buffer> {
  await using file = await open(path)
  const { buffer: header } = await file.read(Buffer.alloc(LOCAL_HEADER_BYTES), { position: offset })
  const position = offset + LOCAL_HEADER_BYTES + header.readUInt16LE(26) + header.readUInt16LE(28)
  const { buffer: stored } = await file.read(Buffer.alloc(storedBytes), { position })
  const isCompressed = header.readUInt16LE(8) !== 0
  return isCompressed ? inflateRawSync(stored) : stored
}

/**
 * Returns the default runtime's archive with stubs in place of these packages' modules, and zeros in place of their data. Both cost
 * almost nothing to send. Every file keeps its offset, because a snapshot of the interpreter holds the archive's directory.
 */
export async function omitPackages(path: string, packages: readonly string[]): Promise<Uint8Array> {
  const [archive, omitted, stub] = [await readFile(path), new Set(packages), compileStub()]
  for (const { name, offset, storedBytes } of await listZipEntries(path)) {
    const isModule = name.endsWith('.pyc')
    if (!omitted.has(name.split('/')[0] ?? '') || (isModule && storedBytes < stub.byteLength)) continue
    const header = LOCAL_HEADER_BYTES + archive.readUInt16LE(offset + 26) + archive.readUInt16LE(offset + 28)
    // zipimport needs only the header's signature, and ignores what follows the compressed stream.
    archive.fill(0, isModule ? offset + 4 : offset, offset + header + storedBytes)
    if (isModule) archive.set(stub, offset + LOCAL_HEADER_BYTES)
  }
  return archive
}

/** Returns the stub as a deflate stream. It is not compressed, so that its bytes do not depend on the version of zlib. */
function compileStub(): Uint8Array {
  const length = Buffer.alloc(4)
  length.writeUInt32LE(STUB.length)
  const [before, after] = [Buffer.from(PYC_HEADER + EXEC_CODE[0], 'hex'), Buffer.from(EXEC_CODE[1], 'hex')]
  return deflateRawSync(Buffer.concat([before, length, Buffer.from(STUB), after]), { level: 0 })
}
