import { fileURLToPath } from 'node:url'
import { type OutputChunk, rolldown } from 'rolldown'
import { describe, expect, it } from 'vitest'

const ENTRY = fileURLToPath(new URL('entry.ts', import.meta.url))

/** Bundles `source` for a browser, and returns the bundle and the bundler's warnings. */
async function bundleForBrowser(source: string): Promise<{ chunk: OutputChunk; warnings: string[] }> {
  const warnings: string[] = []
  const build = await rolldown({
    input: ENTRY,
    platform: 'browser',
    onLog: (_, { message }) => warnings.push(message),
    plugins: [
      {
        name: 'entry',
        resolveId: (id) => (id === ENTRY ? id : null),
        load: (id) => (id === ENTRY ? source : null),
      },
    ],
  })
  const { output } = await build.generate({ format: 'esm' })
  await build.close()
  return { chunk: output[0], warnings }
}

describe('a browser bundle', () => {
  it('DSH-1 includes no Node module and no logger when built from @askee/core and @askee/client', async () => {
    const { chunk, warnings } = await bundleForBrowser(
      `export * as core from '@askee/core'\nexport * as client from '@askee/client'\n`,
    )
    expect(warnings).toEqual([])
    expect([...chunk.imports, ...chunk.dynamicImports]).toEqual([])
    expect(chunk.moduleIds.filter((id) => /node_modules\/pino|\/adapters\//.test(id))).toEqual([])
    expect(chunk.moduleIds.some((id) => id.endsWith('packages/client/src/fetch.ts'))).toBe(true)
  })

  it('DSH-1 control: the check notices a Node module that is imported on purpose', async () => {
    const { chunk, warnings } = await bundleForBrowser(
      `import { lstat } from 'node:fs/promises'\nconsole.log(lstat)\n`,
    )
    expect([...warnings, ...chunk.imports].join('\n')).toContain('node:fs/promises')
  })
})
