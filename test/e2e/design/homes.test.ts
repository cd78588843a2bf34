import { isXvfbInstalled } from '@askee/idle/freezer/testing'
import { describe } from 'vitest'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { defineDesignTests } from './clauses.ts'

const FORWARDED_PORT = ['--listen', '/ip4/0.0.0.0/tcp/4001', '--announce', '/ip4/20.0.0.101/tcp/4001']

describe.skipIf(SimulatedInternet.skipReason() ?? !isXvfbInstalled())(
  'between homes, with a server, a forwarded port and a strict router',
  () => {
    defineDesignTests({
      homes: 5,
      routers: (home) => (home === 5 ? 'symmetric' : 'port-preserving'),
      hosts: { a: 'public1', b: 'home1', desktop: 'home2', laptop: 'home3', liar: 'home4', spare: 'home5' },
      startProjects(deployment) {
        deployment.agents.net.forwardAll(1)
        return Promise.all([deployment.serve(), deployment.agent('home1', FORWARDED_PORT)])
      },
    })
  },
)
