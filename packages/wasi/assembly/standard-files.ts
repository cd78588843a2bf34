/**
 * Sets up the standard streams, /tmp and /dev. Both directories are hidden, because the root is the working directory.
 */
import { ALL_RIGHTS, nodeOf, open, RIGHT_WRITE } from './descriptors'
import { addFixedEntry, find, HIDDEN, NODE, name, root, setName } from './directory'
import { OK } from './errno'
import { ROOT_DESCRIPTOR } from './files'
import { base, get, set64 } from './memory'
import {
  createNode,
  DEVICE,
  DIRECTORY,
  FILE,
  IN_INPUT,
  NULL_DEVICE,
  RANDOM_DEVICE,
  STDERR,
  STDOUT,
  STREAM,
  typeOf,
  ZERO_DEVICE,
} from './nodes'

/** Opens descriptors 0 to 3. Standard input is a range of the task's input. */
export function openStandardFiles(stdinStart: u32, stdinSize: u32): void {
  openOrTrap(0, createNode(FILE, IN_INPUT, stdinStart, stdinSize), ALL_RIGHTS & ~RIGHT_WRITE)
  openOrTrap(1, createNode(STREAM, STDOUT), ALL_RIGHTS)
  openOrTrap(2, createNode(STREAM, STDERR), ALL_RIGHTS)
  openOrTrap(ROOT_DESCRIPTOR, root, ALL_RIGHTS)

  provide(root, 0x70_6d74 /* tmp */, createNode(DIRECTORY, IN_INPUT))
  const dev = provide(root, 0x76_6564 /* dev */, createNode(DIRECTORY, IN_INPUT))
  if (typeOf(dev) != DIRECTORY) return
  provide(dev, 0x6c6c_756e /* null */, createNode(DEVICE, NULL_DEVICE))
  provide(dev, 0x6f72_657a /* zero */, createNode(DEVICE, ZERO_DEVICE))
  provide(dev, 0x6d6f_646e_6172 /* random */, createNode(DEVICE, RANDOM_DEVICE))
  provide(dev, 0x6d_6f64_6e61_7275 /* urandom */, createNode(DEVICE, RANDOM_DEVICE))
  provide(dev, 0x6e_6964_7473 /* stdin */, nodeOf(0))
  provide(dev, 0x7475_6f64_7473 /* stdout */, nodeOf(1))
  provide(dev, 0x7272_6564_7473 /* stderr */, nodeOf(2))
}

function openOrTrap(fd: i32, node: u32, rights: u64): void {
  if (open(fd, node, 0, rights) != OK) unreachable()
}

/**
 * Adds a hidden entry, unless the task has a file of that name. Returns the inode that the name then refers to.
 * @param text the name as a little-endian number, because the adapter can have no static data
 */
function provide(directory: u32, text: u64, node: u32): u32 {
  set64(name, 0, text)
  setName(base + name, 8 - <u32>clz(text) / 8)
  const entry = find(directory)
  return get(entry != 0 ? entry : addFixedEntry(directory, node, HIDDEN), NODE)
}
