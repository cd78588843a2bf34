/** Reads the process and interface tables of 64-bit Windows. Neither needs a privilege. */
import type { LibraryLoader } from '../system/library.ts'
import type { InterfaceCounters } from './sensors.ts'

const SYSTEM_PROCESS_INFORMATION = 5
const STATUS_INFO_LENGTH_MISMATCH = 0xc0000004
/** Offsets in SYSTEM_PROCESS_INFORMATION. */
const PROCESS = {
  privateWorkingSet: 8,
  created: 32,
  userTime: 40,
  kernelTime: 48,
  nameBytes: 56,
  name: 64,
  pid: 80,
  parent: 88,
  workingSet: 144,
} as const
const UNITS_PER_MILLISECOND = 10_000
const PROCESS_QUERY_LIMITED_INFORMATION = 0x1000
const MAX_PATH_LENGTH = 32_768
/** Offsets in MIB_IF_ROW2. Each direction has three counters in a row: bytes, unicast packets and other packets. */
const ROW = { type: 1128, flags: 1152, received: 1208, sent: 1280, end: 1352 } as const
const TABLE_HEADER_BYTES = 8
const LOOPBACK_TYPE = 24
const HARDWARE_FLAG = 1
const FILTER_FLAG = 2

export interface WindowsProcess {
  readonly pid: number
  /** The parent may have exited, and its pid may have been reused. */
  readonly parent: number
  readonly created: number
  readonly name: string
  /** In milliseconds. */
  readonly cpuTime: number
  readonly memoryBytes: number
}

export function bindProcessTable(load: LibraryLoader): () => WindowsProcess[] | null {
  const ntdll = load('ntdll.dll')
  const query = ntdll.func('uint32_t __stdcall NtQuerySystemInformation(int, void *, uint32_t, void *)')
  const memset = ntdll.func('uintptr_t memset(void *, int, size_t)')
  let table = Buffer.alloc(4096)
  return () => {
    for (;;) {
      const status = query(SYSTEM_PROCESS_INFORMATION, table, table.length, null)
      // Names are pointers into the table. memset returns the table's address.
      if (status === 0) return parseProcesses(table, Number(memset(table, 0, 0)))
      if (status !== STATUS_INFO_LENGTH_MISMATCH) return null
      table = Buffer.alloc(2 * table.length)
    }
  }
}

function parseProcesses(table: Buffer, address: number): WindowsProcess[] {
  const processes: WindowsProcess[] = []
  for (let at = 0, size = -1; size !== 0; at += size) {
    size = table.readUInt32LE(at)
    const field = (name: keyof typeof PROCESS): number => Number(table.readBigUInt64LE(at + PROCESS[name]))
    // Process 0 stands for idle time.
    if (field('pid') === 0) continue
    const nameAt = field('name') - address
    processes.push({
      pid: field('pid'),
      parent: field('parent'),
      created: field('created'),
      name: table.toString('utf16le', nameAt, nameAt + table.readUInt16LE(at + PROCESS.nameBytes)),
      cpuTime: (field('userTime') + field('kernelTime')) / UNITS_PER_MILLISECOND,
      // Wine has no private working set.
      memoryBytes: field('privateWorkingSet') || field('workingSet'),
    })
  }
  return processes
}

export function bindExecutablePath(load: LibraryLoader): (pid: number) => string | null {
  const kernel = load('kernel32.dll')
  const open = kernel.func('void * __stdcall OpenProcess(uint32_t, int, uint32_t)')
  const query = kernel.func('int __stdcall QueryFullProcessImageNameW(void *, uint32_t, void *, void *)')
  const close = kernel.func('int __stdcall CloseHandle(void *)')
  const path = Buffer.alloc(2 * MAX_PATH_LENGTH)
  return (pid) => {
    const handle = open(PROCESS_QUERY_LIMITED_INFORMATION, 0, pid)
    if (!handle) return null
    const length = Uint32Array.of(MAX_PATH_LENGTH)
    const isKnown = query(handle, 0, path, length) !== 0
    close(handle)
    return isKnown ? path.toString('utf16le', 0, 2 * (length[0] ?? 0)) : null
  }
}

export function bindInterfaceTable(load: LibraryLoader): () => InterfaceCounters[] | null {
  const library = load('iphlpapi.dll')
  const getTable = library.func('uint32_t __stdcall GetIfTable2(_Out_ void **)')
  const freeTable = library.func('void __stdcall FreeMibTable(void *)')
  const memcpy = load('ntdll.dll').func('void *memcpy(void *, void *, size_t)')
  return () => {
    const pointer = [null]
    if (getTable(pointer) !== 0) return null
    const copy = (rows: number): Buffer => {
      const bytes = Buffer.alloc(TABLE_HEADER_BYTES + rows * ROW.end)
      memcpy(bytes, pointer[0], bytes.length)
      return bytes
    }
    const table = copy(copy(0).readUInt32LE())
    freeTable(pointer[0])
    return parseInterfaces(table)
  }
}

function parseInterfaces(table: Buffer): InterfaceCounters[] {
  const interfaces: InterfaceCounters[] = []
  for (let at = TABLE_HEADER_BYTES; at < table.length; at += ROW.end) {
    const flags = table.readUInt8(at + ROW.flags)
    // Each filter driver repeats the counters of its adapter.
    if (table.readUInt32LE(at + ROW.type) === LOOPBACK_TYPE || flags & FILTER_FLAG) continue
    const counter = (i: number): number =>
      Number(table.readBigUInt64LE(at + ROW.received + 8 * i) + table.readBigUInt64LE(at + ROW.sent + 8 * i))
    interfaces.push({
      isPhysical: (flags & HARDWARE_FLAG) !== 0,
      bytes: counter(0),
      packets: counter(1) + counter(2),
    })
  }
  return interfaces
}
