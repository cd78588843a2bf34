/** Generates the requests of a WordPress site, and writes them as nginx does. */
import { seededRandom } from '@askee/core/testing'
import { DAY, MINUTE } from './events.ts'

export interface Visit {
  readonly at: number
  readonly client: string
  /** The method and the target. */
  readonly request: string
  readonly status: number
}

export function formatLogTime(at: number): string {
  const [, day, month, year, time] = new Date(at).toUTCString().split(' ')
  return `${day}/${month}/${year}:${time} +0000`
}

export function toCombinedLog(visits: readonly Visit[]): string {
  return visits
    .toSorted((a, b) => a.at - b.at)
    .map(
      ({ at, client, request, status }) =>
        `${client} - - [${formatLogTime(at)}] "${request} HTTP/1.1" ${status} 2817 "https://blog.example/" "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"\n`,
    )
    .join('')
}

/** Failed logins from one address, unless `visit` specifies otherwise. */
export function repeatVisit(
  count: number,
  from: number,
  interval: number,
  visit: (index: number) => Partial<Visit> = () => ({}),
): Visit[] {
  return Array.from({ length: count }, (_, i) => ({
    at: from + i * interval,
    client: '192.0.2.7',
    request: 'POST /wp-login.php',
    status: 200,
    ...visit(i),
  }))
}

/** The relative number of visitors in each hour of a day. */
const VISITORS = [2, 1, 1, 1, 1, 2, 10, 40, 90, 100, 90, 80, 80, 80, 70, 70, 70, 60, 60, 70, 60, 40, 15, 5]

/**
 * A day without an attack: a quiet night and a steep morning, pages with their images, logins with typos, a user who has
 * forgotten the password, crawlers that follow dead links, Jetpack, a mobile app, and a brief restart of PHP.
 * @param scale multiplies the number of visitors and users. At 1, the day has about 11,000 requests
 */
export function generateOrdinaryDay(midnight: number, seed: number, scale = 1): Visit[] {
  const random = seededRandom(seed)
  const anyTime = (): number => midnight + random.below(DAY - 30 * MINUTE)
  const bursts: Visit[][] = []
  const add = (count: number, at: number, interval: number, visit: (i: number) => Partial<Visit>): void => {
    const client = `198.51.${random.below(256)}.${random.below(256)}`
    bursts.push(repeatVisit(count, at, interval, (i) => ({ client, ...visit(i) })))
  }
  const signIn = (typos: number, at: number): void =>
    add(typos + 1, at, 9000, (i) => ({ status: i < typos ? 200 : 302 }))
  for (const [hour, visitors] of VISITORS.entries()) {
    for (let n = 0; n < visitors * scale; n++) {
      const at = midnight + hour * 60 * MINUTE + random.below(59 * MINUTE)
      const status = (): number => [404, 403, 301, 304, 304][random.below(40)] ?? 200
      add(1 + random.below(15), at, 50, (i) => ({ request: `GET /${n}/${i}`, status: status() }))
      if (random.below(25) === 0) signIn([1, 1, 2, 3][random.below(12)] ?? 0, at)
    }
  }
  signIn(9, anyTime())
  for (let crawler = 0; crawler < 4; crawler++)
    add(400, anyTime(), 500, (i) => ({ request: `GET /old/${i}`, status: i % 5 === 0 ? 200 : 404 }))
  add(40, anyTime(), 100, (i) => ({ request: `GET /.hidden${i}`, status: 403 }))
  add(300, anyTime(), 3000, () => ({ request: 'POST /xmlrpc.php?for=jetpack&token=a' }))
  add(40, anyTime(), 1000, () => ({ request: 'POST /xmlrpc.php' }))
  add(10, anyTime(), 300, () => ({ request: 'GET /', status: 502 }))
  return bursts.flat()
}
