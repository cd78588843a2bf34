import { isXvfbInstalled } from '@askee/idle/freezer/testing'
import { describe } from 'vitest'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { defineDesignTests } from './clauses.ts'

const hosts = { a: 'a', b: 'b', desktop: 'desktop', laptop: 'laptop', liar: 'liar', spare: 'spare' }

describe.skipIf(SimulatedInternet.skipReason() ?? !isXvfbInstalled())('in an office', () => {
  defineDesignTests({
    homes: 1,
    desks: Object.values(hosts),
    hosts,
    startProjects: (deployment) => Promise.all([deployment.agent(hosts.a), deployment.agent(hosts.b)]),
  })
})
