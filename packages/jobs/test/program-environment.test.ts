import { utf8 } from '@askee/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createProgramCompleter } from '../src/planning/program-environment.ts'

const complete = (): ReturnType<typeof createProgramCompleter> => createProgramCompleter(utf8('ASKEE_ZONE'))

it('WSM-12 a program gets the time zone only if it computes local times', () => {
  expect(createProgramCompleter(utf8('other'))('Asia/Tokyo')).toEqual({ HOME: '/home' })
  expect(complete()('Asia/Tokyo').ASKEE_ZONE).toMatch(/^Asia\/Tokyo /)
})

it('WSM-12 the variables of a job replace the home folder and the time zone', () => {
  const env = { HOME: '.', TZ: 'JST-9' }
  expect(complete()('Europe/Berlin', env)).toEqual({ ...env, ASKEE_ZONE: 'JST-9' })
})

it('WSM-12 a computer without zone files sends offsets and summer times', () => {
  vi.stubEnv('TZDIR', import.meta.dirname)
  onTestFinished(() => void vi.unstubAllEnvs())
  const [standard, summer] = [-5, -4].map((hours) => (hours * 3600).toString(36))
  expect(complete()('America/New_York').ASKEE_ZONE).toMatch(
    new RegExp(`^America/New_York <-05>05:00 .* -05 ${standard} 0 -04 ${summer} 1 `),
  )
})
