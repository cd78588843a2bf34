export type { PersonalityService } from '@askee/personality/node'
