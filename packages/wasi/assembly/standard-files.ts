/** Sets up the standard streams, /tmp, /home and /dev. All are hidden, because the root is the working directory. */
import { ALL_RIGHTS, getInode, openDescriptor, RIGHT_WRITE } from './descriptors'
import {
  addFixedEntry, ENTRY_FLAGS, ENTRY_INODE, findEntry, FLAG_HIDDEN, FLAG_SCRATCH, nameBuffer, rootDirectory, setName,
} from './directory'
import { OK } from './errno'
import { ROOT_DESCRIPTOR } from './files'
import { getField, heapBase, setField, setField64 } from './memory'
import {
  createInode, IN_INPUT, inodeType, NULL_DEVICE, RANDOM_DEVICE, STDERR, STDOUT, TYPE_DEVICE, TYPE_DIRECTORY, TYPE_FILE,
  TYPE_STREAM, ZERO_DEVICE,
} from './nodes'

/** Opens descriptors 0 to 3. Standard input is a range of the task's input. */
export function openStandardFiles(stdinStart: u32, stdinSize: u32): void {
  openOrTrap(0, createInode(TYPE_FILE, IN_INPUT, stdinStart, stdinSize), ALL_RIGHTS & ~RIGHT_WRITE)
  openOrTrap(1, createInode(TYPE_STREAM, STDOUT), ALL_RIGHTS)
  openOrTrap(2, createInode(TYPE_STREAM, STDERR), ALL_RIGHTS)
  openOrTrap(ROOT_DESCRIPTOR, rootDirectory, ALL_RIGHTS)

  provide(rootDirectory, 0x70_6d74 /* tmp */, createInode(TYPE_DIRECTORY, IN_INPUT))
  const home = provide(rootDirectory, 0x656d_6f68 /* home */, createInode(TYPE_DIRECTORY, IN_INPUT), 0)
  if (inodeType(home) == TYPE_DIRECTORY) provide(home, 0x6568_6361_632e /* .cache */, createInode(TYPE_DIRECTORY, IN_INPUT))
  const dev = provide(rootDirectory, 0x76_6564 /* dev */, createInode(TYPE_DIRECTORY, IN_INPUT))
  if (inodeType(dev) != TYPE_DIRECTORY) return
  provide(dev, 0x6c6c_756e /* null */, createInode(TYPE_DEVICE, NULL_DEVICE))
  provide(dev, 0x6f72_657a /* zero */, createInode(TYPE_DEVICE, ZERO_DEVICE))
  provide(dev, 0x6d6f_646e_6172 /* random */, createInode(TYPE_DEVICE, RANDOM_DEVICE))
  provide(dev, 0x6d_6f64_6e61_7275 /* urandom */, createInode(TYPE_DEVICE, RANDOM_DEVICE))
  provide(dev, 0x6e_6964_7473 /* stdin */, getInode(0))
  provide(dev, 0x7475_6f64_7473 /* stdout */, getInode(1))
  provide(dev, 0x7272_6564_7473 /* stderr */, getInode(2))
}

function openOrTrap(fd: i32, inode: u32, rights: u64): void {
  if (openDescriptor(fd, inode, 0, rights) != OK) unreachable()
}

/**
 * Adds a hidden entry, unless the task has a file of that name. Returns the inode that the name then refers to.
 * @param text the name as a little-endian number, because the adapter can have no static data
 */
function provide(directory: u32, text: u64, inode: u32, flags: u32 = FLAG_SCRATCH): u32 {
  setField64(nameBuffer, 0, text)
  setName(heapBase + nameBuffer, 8 - <u32>clz(text) / 8)
  let entry = findEntry(directory)
  if (entry == 0) entry = addFixedEntry(directory, inode, FLAG_HIDDEN)
  const known = getField(entry, ENTRY_FLAGS)
  if ((known & FLAG_HIDDEN) != 0) setField(entry, ENTRY_FLAGS, known | flags)
  return getField(entry, ENTRY_INODE)
}
