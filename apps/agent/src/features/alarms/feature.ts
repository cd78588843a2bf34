import { alarmRoutes, behaviorRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { createBehaviorHandlers } from '../behavior/routes.ts'
import { keysFeature } from '../keys/feature.ts'
import { recoveryFeature } from '../recovery/feature.ts'
import { volunteersFeature } from '../volunteers/feature.ts'
import { createAlarmList } from './list.ts'
import { createNameLookup } from './names.ts'
import { createBackupAlarms, createKeyUseAlarms } from './own.ts'
import { createPartnerAlarms } from './partners.ts'
import { alarmSourcesFeature } from './sources.ts'
import { createSuspicionReporter } from './suspicion-reporter.ts'

/** The one list of open alarms and their answers, and the state of each partner. */
export const alarmsFeature = defineFeature({
  needs: [alarmSourcesFeature, keysFeature, recoveryFeature, volunteersFeature],
  create(context, components) {
    const all = { ...context, ...components }
    const { alarmSources } = components
    alarmSources.add(createPartnerAlarms(all)).add(createKeyUseAlarms(all)).add(createBackupAlarms(all))
    alarmSources.add(components.suspicionReports.source)
    const namesOf = createNameLookup(context.identity.id, components.consents, components.requester)
    const suspicionReporter = createSuspicionReporter(all)
    return { namesOf, alarms: createAlarmList(alarmSources, namesOf), suspicionReporter }
  },
  services: ({ suspicionReporter }) => [suspicionReporter],
  routes: { ...alarmRoutes, ...behaviorRoutes },
  handlers: (components) => ({
    ...createBehaviorHandlers(components),
    alarms: () => components.alarms.list(),
    answerAlarm: ({ params, body }) =>
      components.alarms.answer(params.id, body.answer).then(components.alarms.list),
  }),
})
