import { getAuthorRateLimit, systemClock } from '@askee/core'
import { expect, it } from 'vitest'
import { CAMPAIGN_TOPIC, createCampaignTopicRules } from '../src/topic.ts'

it("NET-3 NET-5 the campaign topic rate-limits each requester's announcements before verifying them", () => {
  const rules = createCampaignTopicRules(systemClock).get(CAMPAIGN_TOPIC)!
  expect(getAuthorRateLimit(rules)).toEqual({ perSecond: 5, burst: 20 })
})
