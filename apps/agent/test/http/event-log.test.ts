import { describe, expect, it } from 'vitest'
import { EventLog } from '../../src/http/event-log.ts'

describe('the event log', () => {
  it('DSH-2 lets a client resume from an event ID only while that event is still buffered', () => {
    const log = new EventLog('ab12')
    const seen: string[] = []
    log.onEvent(({ id }) => seen.push(id))
    for (let i = 1; i <= 5000; i++) log.add({ i })
    expect(seen.length).toBe(5000)
    expect(log.after('ab12-4998')).toEqual([
      { id: 'ab12-4999', event: { i: 4999 } },
      { id: 'ab12-5000', event: { i: 5000 } },
    ])
    expect(log.after('ab12-5000')).toEqual([])
    expect(log.after('ab12-4001')).toHaveLength(999)
    for (const strange of ['ab12-1', 'ab12-5001', 'cd34-4999', 'ab12-x', '', 'ab12']) {
      expect([strange, log.after(strange)]).toEqual([strange, undefined])
    }
  })
})
