import { expect, it } from 'vitest'
import { readCgroupFileCache } from '../../src/profile/linux/pressure.ts'

const STAT = 'anon 1\ninactive_file 200\nactive_file 30\ntotal_inactive_file 4000'

it.each([
  { what: 'version 2', groups: '0::/askee.service', folder: '/sys/fs/cgroup/askee.service', bytes: 230 },
  { what: 'version 1', groups: '4:memory:/job\n0::/', folder: '/sys/fs/cgroup/memory/job', bytes: 230 },
  { what: 'a container', groups: '4:memory:/docker/1', folder: '/sys/fs/cgroup/memory', bytes: 230 },
  { what: 'no statistics', groups: '0::/askee.service', folder: '/elsewhere', bytes: null },
])('GOV-3 reads the file cache of a cgroup, with $what', ({ groups, folder, bytes }) => {
  const files: Record<string, string> = { '/proc/self/cgroup': groups, [`${folder}/memory.stat`]: STAT }
  expect(readCgroupFileCache((path) => files[path] ?? null)).toBe(bytes)
})
