import { describe, expect, it } from 'vitest'
import { countCampaignsByDay } from '../src/project/activity.ts'

const day = (date: number): number => new Date(2030, 2, date, 12).getTime()
const used = (campaign: string, date: number) => ({ act: 'used', at: day(date), content: { campaign } })

describe('countCampaignsByDay', () => {
  it('DSH-1 counts a campaign once, on the day of its first task', () => {
    const granted = { act: 'granted', at: day(9), content: {} }
    const entries = [
      used('old', 1),
      granted,
      used('a', 9),
      used('a', 9),
      used('old', 10),
      used('a', 11),
      used('b', 11),
    ]
    expect(countCampaignsByDay(entries, day(11), 3).map(({ campaigns }) => campaigns)).toEqual([1, 0, 1])
  })
})
