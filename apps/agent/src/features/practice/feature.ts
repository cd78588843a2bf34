import { practiceRoutes } from '@askee/client'
import { AskeeError } from '@askee/core'
import { defineFeature } from '../../runtime/feature.ts'
import { governorFeature } from '../governor/feature.ts'
import { forwardToPractice } from './forward.ts'
import { createPracticeService } from './service.ts'

/** The practice project, for a user with one computer and no invitation. */
export const practiceFeature = defineFeature({
  needs: [governorFeature],
  create: (context, { governorService }) => ({ practice: createPracticeService(context, governorService) }),
  services: ({ practice }) => [practice],
  routes: practiceRoutes,
  intercept: ({ practice }, request) => forwardToPractice(practice, request),
  handlers: ({ practice }) => ({
    practice: practice.view,
    startPractice: ({ body }) => practice.begin(body),
    stopPractice: async () => void (await practice.stop()),
    reportPracticeInput: () => void practice.reportInput(),
    practiceTile({ params }) {
      const pixels = practice.tile(Number(params.index))
      if (pixels === undefined) throw new AskeeError('control/not-found', 'this tile has not been computed')
      return { pixels }
    },
  }),
})
