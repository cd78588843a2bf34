/** What the decision on an open task can wait for. */
export const TASK_WAITS = {
  replicas: 'More answers from volunteers.',
  auditor: 'The answer of one more volunteer, chosen at random.',
  'other-engine': 'An equal answer from another WebAssembly engine.',
  stragglers: 'The remaining replicas, for a short time after enough answers agree.',
  referee: "A run on the researcher's computer.",
  'referee-queue': "The end of the referee's other runs for this job.",
  bisection: 'Two volunteers that compare their execution traces.',
  probe: "The voters' answers to a task whose result is known.",
  repetition: 'A second computation on the own computer that gave the answer.',
  reconnection: "Volunteers that reconnect after the researcher's computer slept or restarted.",
  checker: "The verdict of the job's checker.",
  confirmation: 'Checks of later results of the trusted volunteer that computed the task alone.',
  decision: 'Nothing: the next periodic check decides the task.',
} as const

export type TaskWait = keyof typeof TASK_WAITS
