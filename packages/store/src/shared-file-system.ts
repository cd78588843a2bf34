import { readFileSync, realpathSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { orUndefined } from '@askee/core'

/** Linux's numbers for the file systems that several computers may mount, each with file locks of its own. */
const SHARED_FILE_SYSTEMS = Object.values({
  nfs: 0x6969,
  lustre: 0x0bd00bd0,
  gpfs: 0x47504653,
  beegfs: 0x19830326,
  panfs: 0xaad7aaea,
  ceph: 0x00c36400,
  afs: 0x5346414f,
  kafs: 0x6b414653,
  cifs: 0xff534d42,
  smb2: 0xfe534d42,
  gfs2: 0x01161970,
  ocfs2: 0x7461636f,
})
const FUSE = 0x65735546
/** The FUSE file systems of local disks: NTFS and exFAT, containers' layers and mounts, and the disk pools of home servers. */
const LOCAL_FUSE = /^(?:fuseblk|fuse\.(?:fuse-overlayfs|grpcfuse|mergerfs|shfs))$/

/** Whether other computers may have mounted this directory too. Only Linux is checked. */
export function mayBeShared(directory: string): boolean {
  const type = process.platform === 'linux' ? orUndefined(() => statfsSync(directory).type) : undefined
  if (type !== FUSE) return SHARED_FILE_SYSTEMS.includes(type ?? 0)
  return !LOCAL_FUSE.test(orUndefined(() => findMountType(directory)) ?? '')
}

function findMountType(directory: string): string {
  const path = join(realpathSync(directory), '/')
  let found = { point: '', type: '' }
  for (const line of readFileSync('/proc/self/mounts', 'utf8').split('\n')) {
    const [, escaped = '', type = ''] = line.split(' ')
    const point = escaped.replace(/\\(\d{3})/g, (_, octal: string) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    )
    if (path.startsWith(join(point, '/')) && point.length >= found.point.length) found = { point, type }
  }
  return found.type
}
