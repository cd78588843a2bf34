import { alarmRoutes } from '@askee/client'
import type { NodeId } from '@askee/core'
import { defineFeature } from '../../runtime/feature.ts'
import { computeFeature } from '../compute/feature.ts'
import { createAlarmList } from './list.ts'
import { alarmSourcesFeature } from './sources.ts'

/** The one list of open alarms, and their answers. */
export const alarmsFeature = defineFeature({
  needs: [alarmSourcesFeature, computeFeature],
  create(_context, { alarmSources, consents, requester }) {
    const namesOf = (nodes: readonly NodeId[]): Map<NodeId, string> => {
      const volunteers = requester.admission
        .members(nodes)
        .map(({ node, label, name }) => [node, label || name])
      const projects = consents.list().map(({ manifest }) => [manifest.requester, manifest.name])
      return new Map(
        [...projects, ...volunteers].filter((pair): pair is [NodeId, string] => Boolean(pair[1])),
      )
    }
    return { alarms: createAlarmList(alarmSources, namesOf) }
  },
  routes: alarmRoutes,
  handlers: ({ alarms }) => ({
    alarms: () => alarms.list(),
    answerAlarm: ({ params, body }) => alarms.answer(params.id, body.answer).then(alarms.list),
  }),
})
