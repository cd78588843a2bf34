import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  behaviorMonitorStateSchema,
  createBehaviorMonitor,
  createSourceReport,
} from '../src/monitor/index.ts'
import { parseLine } from '../src/telemetry/format.ts'
import { generateOrdinaryDay, repeatVisit, toCombinedLog, type Visit } from './access-logs.ts'
import { DAY, MINUTE, START_TIME } from './events.ts'

const HOUR = 60 * MINUTE
const NOON = START_TIME + 12 * HOUR
const NOW = START_TIME + 30 * DAY

/** Reports on logs of one site. The monitor is restarted from its saved state between them. */
function report(...logs: Visit[][]) {
  let monitor = createBehaviorMonitor()
  for (const log of logs) {
    monitor = createBehaviorMonitor({}, behaviorMonitorStateSchema.parse(monitor.state()))
    for (const line of toCombinedLog(log).split('\n')) {
      for (const event of parseLine('access-log', line, 'blog', NOW)) {
        if (typeof event === 'string') throw new Error(event)
        monitor.record(event)
      }
    }
    monitor.judge(NOW)
  }
  return createSourceReport(monitor.profileOf('blog')!, NOW)
}

describe('a web site', () => {
  it.each([0.1, 1, 5])(
    'MON-4 raises nothing on an ordinary day with %s times the usual visitors',
    (scale) => {
      for (let seed = 1; seed <= chooseCaseCount(2, 50); seed++)
        expect(report(generateOrdinaryDay(START_TIME, seed, scale))).toMatchObject({ odd: [], guessing: [] })
    },
  )

  it('MON-4 reports password guessing from the first line on, across restarts', () => {
    const attack = repeatVisit(30, NOON, 1000)
    expect(report(attack.slice(0, 19)).guessing).toEqual([])
    expect(report(attack.slice(0, 19), attack.slice(19)).guessing).toEqual([
      {
        script: 'wp-login.php',
        since: NOON,
        until: NOON + 29_000,
        attempts: 30,
        blocked: 0,
        addresses: [{ address: '192.0.2.7', attempts: 30 }],
        hasMoreAddresses: false,
        logins: [],
        isOver: true,
      },
    ])
  })

  it('MON-4 reports a botnet that uses each address once, and still names a later fast guesser', () => {
    const botnet = repeatVisit(300, NOON, MINUTE, (i) => ({ client: `2001:db8::${i}` }))
    const [episode] = report([...botnet, ...repeatVisit(50, NOON + 4 * HOUR, 1000)]).guessing ?? []
    expect(episode).toMatchObject({ attempts: 350, hasMoreAddresses: true })
    expect(episode?.addresses[0]).toEqual({ address: '192.0.2.7', attempts: 50 })
  })

  it('MON-4 distinguishes one guesser from the typos of a busy site', () => {
    const { guessing } = report([...generateOrdinaryDay(START_TIME, 1, 10), ...repeatVisit(25, NOON, MINUTE)])
    expect(guessing).toMatchObject([{ attempts: 25, addresses: [{ address: '192.0.2.7' }], logins: [] }])
  })

  it('MON-4 reports a successful login only if its address had been guessing', () => {
    const owner = repeatVisit(3, NOON + 5000, 9000, (i) => ({ client: '::1', status: i < 2 ? 200 : 302 }))
    const success = repeatVisit(1, NOON + 3 * HOUR, 0, () => ({ status: 302 }))
    const [episode] = report([...repeatVisit(40, NOON, 1000), ...owner, ...success]).guessing ?? []
    expect(episode?.logins).toEqual([{ address: '192.0.2.7', at: NOON + 3 * HOUR }])
  })

  it('MON-4 reports each attack separately, with the requests that the server refused', () => {
    const xmlrpc = (i: number) => ({ request: 'POST /xmlrpc.php', status: i < 80 ? 200 : 403 })
    const attacks = [
      repeatVisit(20, NOON, 1000),
      repeatVisit(120, NOON, 1000, xmlrpc),
      repeatVisit(21, NOON + DAY, 1000),
    ]
    expect(report(attacks.flat()).guessing).toMatchObject([
      { script: 'wp-login.php', attempts: 20 },
      { script: 'xmlrpc.php', attempts: 120, blocked: 40 },
      { script: 'wp-login.php', attempts: 21 },
    ])
  })

  it('MON-4 reports a flood of errors near the beginning of a log of three weeks', () => {
    const checks = repeatVisit(21 * 24 * 60, START_TIME, MINUTE, () => ({ request: 'GET /' }))
    const errors = repeatVisit(1000, NOON, 600, () => ({ request: 'GET /', status: 502 }))
    expect(report([...checks, ...errors]).odd).toMatchObject([
      { since: NOON, evidence: { mostly: { type: 'status 502' } } },
    ])
  })
})
