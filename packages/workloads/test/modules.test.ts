import { describe, expect, it } from 'vitest'
import { loadModule, WORKLOADS } from '../src/index.ts'
import { compileCached, runModuleBytes } from './host.ts'
import { readMemoryLimits } from './memory-limits.ts'
import { WebAssembly } from './webassembly.ts'

const ABI = ['input_read', 'input_size', 'log', 'output_write']

describe.each([...WORKLOADS.values()])('$name', ({ moduleName, resources, plan }) => {
  it('WSM-1 imports nothing but the four functions of the task interface', async () => {
    const module = compileCached(await loadModule(moduleName))
    for (const { module: from, name, kind } of WebAssembly.Module.imports(module)) {
      expect([from, kind]).toEqual(['askee', 'function'])
      expect(ABI).toContain(name)
    }
  })

  it('WSM-2 exports a memory whose maximum is the workload’s declared limit', async () => {
    const bytes = await loadModule(moduleName)
    const exported = WebAssembly.Module.exports(compileCached(bytes))
    expect(exported).toContainEqual({ name: 'memory', kind: 'memory' })
    expect(readMemoryLimits(bytes).maximum! * 65_536).toBe(resources.memoryBytes)
  })

  it('WSM-5 exports `step` and not `run`', async () => {
    const exported = WebAssembly.Module.exports(compileCached(await loadModule(moduleName)))
    expect(exported).toContainEqual({ name: 'step', kind: 'function' })
    expect(exported.map((entry) => entry.name)).not.toContain('run')
  })

  it('WSM-1 traps on an input that is cut short or empty, without output', async () => {
    const bytes = await loadModule(moduleName)
    const input = (plan('small').next().value as readonly Uint8Array[])[0]!
    if (moduleName === 'word-histogram')
      return expect(runModuleBytes(bytes, new Uint8Array()).output).toHaveLength(0)
    for (const cut of [input.slice(0, -1), new Uint8Array()]) {
      expect(() => runModuleBytes(bytes, cut)).toThrow(WebAssembly.RuntimeError)
    }
  })
})

it('CMP-9 loadModule tells the user how to build a missing module', async () => {
  await expect(loadModule('no-such-task')).rejects.toMatchObject({
    code: 'workloads/not-built',
    message: expect.stringContaining('npm run build'),
  })
})
