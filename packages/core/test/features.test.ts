import { describe, expect, it } from 'vitest'
import { createFeatures, type Feature, startAll } from '../src/index.ts'

function recorder() {
  const log: string[] = []
  const feature = (name: string, links: Pick<Feature, 'needs' | 'observes'> = {}): Feature => ({
    ...links,
    create(_context, components) {
      log.push(`create ${name} with ${Object.keys(components).join('') || 'nothing'}`)
      return { [name]: true }
    },
    services: () => [
      { start: async () => void log.push(`start ${name}`), stop: async () => void log.push(`stop ${name}`) },
      null,
    ],
  })
  return { log, feature }
}

describe('features', () => {
  it('ARC-1 creates and starts each dependency once, before those that need it, and stops it after them', async () => {
    const { log, feature } = recorder()
    const a = feature('a')
    const b = feature('b', { needs: [a] })
    const { services } = await createFeatures([feature('c', { needs: [b, a] }), b], {})
    await (await startAll(services))()
    expect(log).toEqual([
      ...['create a with nothing', 'create b with a', 'create c with ab'],
      ...['start a', 'start b', 'start c', 'stop c', 'stop b', 'stop a'],
    ])
  })

  it('ARC-1 starts an observer before the feature that it observes', async () => {
    const { log, feature } = recorder()
    const a = feature('a')
    const { services } = await createFeatures([a, feature('b', { observes: [a] })], {})
    await startAll(services)
    expect(log).toEqual(['create a with nothing', 'create b with a', 'start b', 'start a'])
  })

  it('ARC-1 refuses two components of one name, and an order that cannot exist', async () => {
    const { feature } = recorder()
    const a = feature('a')
    await expect(createFeatures([a, feature('a')], {})).rejects.toThrow('provide the component a')
    const impossible = feature('c', { needs: [feature('b', { needs: [a] })], observes: [a] })
    await expect(createFeatures([impossible], {})).rejects.toThrow('both needs and observes')
  })
})
