import {
  ADMISSION_MODES,
  type AdmissionModeView,
  type ControlClient,
  describeAdmission,
  type VolunteerChange,
  type VolunteerState,
} from '@askee/client'
import { Argument, type Command } from 'commander'
import { formatCount } from '../../terminal/count.ts'
import { extractAgentOptions, makeCommandsPasteable, printNpxHint } from '../../terminal/hints.ts'
import { printNote, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readTextArgument } from '../files.ts'
import { describeStanding } from './volunteers-standing.ts'

const NODE_HELP = 'its id, at least 6 characters of it, or your label for it'

interface Decision {
  readonly description: string
  readonly change: VolunteerChange
  readonly done: string
  readonly note?: string
}

const DECISIONS: Readonly<Record<string, Decision>> = {
  approve: {
    description: 'admit volunteers, in any mode',
    change: { decision: 'approved' },
    done: 'is approved',
  },
  remove: {
    description: 'stop volunteers at once, until you unblock them or give them a new private invitation',
    change: { decision: 'removed' },
    done: 'is removed',
    note: 'It still has what it downloaded.',
  },
  block: {
    description: 'stop volunteers at once, whatever invitation they have',
    change: { decision: 'blocked' },
    done: 'is blocked',
    note: 'It still has what it downloaded.',
  },
  unblock: {
    description: 'undo the last block, remove, forget or approve',
    change: { decision: null },
    done: 'has its earlier status',
  },
  readmit: {
    description: 'end a quarantine after a repair; the next results are all checked',
    change: { readmit: true },
    done: 'is not excluded',
  },
  forget: {
    description: 'remove computers that are gone from the list, and free their places in an invitation',
    change: { decision: 'forgotten' },
    done: 'is forgotten',
  },
  own: {
    description: 'mark computers as your own: their results need one computation, and random audits',
    change: { own: true },
    done: 'is marked as your own',
  },
  disown: { description: 'undo own', change: { own: false }, done: 'is not your own' },
}

/** How a machine that was stopped can come back under a new id, in each mode in which it can. */
const LOOPHOLES: Readonly<Partial<Record<AdmissionModeView, string>>> = {
  anyone:
    'This project is open to anyone, so it can return under a new id. To prevent that: askee volunteers admit approved',
  'any-invitation':
    'With an invitation that is still valid, it can return under a new id, unless it is a site. To prevent that: askee invite withdraw ID',
  invited:
    'With a private invitation that is still valid, it can return under a new id, unless it is a site. To prevent that: askee invite withdraw ID',
}

export async function readAdmissionMode(
  client: Pick<ControlClient, 'admission'>,
): Promise<AdmissionModeView> {
  return (await client.admission()).mode
}

/** Reports the volunteers that their standing leaves without work, if there are any and the agent can list them. */
export async function describeUnadmitted(
  client: Pick<ControlClient, 'volunteers'>,
): Promise<string | undefined> {
  const states = (await client.volunteers({ limit: 0 }).catch(() => undefined))?.totals.states
  const options = extractAgentOptions(process.argv)
  const sum = (...names: VolunteerState[]): number => names.reduce((n, name) => n + (states?.[name] ?? 0), 0)
  const [refused, excluded] = [sum('waiting', 'not-admitted'), sum('excluded', 'stopped')]
  const notes = [
    refused > 0 &&
      `Not admitted, and so without work: ${formatCount(refused, 'volunteer')}. Find them with: askee volunteers${options}. Admit one with: askee volunteers approve VOLUNTEER${options}`,
    excluded > 0 &&
      `Excluded or stopped: ${formatCount(excluded, 'volunteer')}. See why, and what to do, with: askee volunteers${options}`,
  ]
  return notes.filter(Boolean).join('\n') || undefined
}

/** Warns of the volunteers that a change of the mode has stopped. */
async function warnOfRefusedVolunteers(client: Pick<ControlClient, 'volunteers'>): Promise<void> {
  const text = await describeUnadmitted(client)
  if (text !== undefined) printNpxHint(text)
}

/** The subcommands of `askee volunteers`. */
export function createAdmissionCommands(): Command[] {
  const decisions = Object.entries(DECISIONS).map(([name, decision]) => createDecisionCommand(name, decision))
  return [createAdmitCommand(), ...decisions, createMoveCommand(), createLabelCommand()]
}

function createAdmitCommand(): Command {
  return createClientCommand('admit')
    .description('show or set who may take part, and so read your programs and data')
    .addArgument(
      new Argument('[mode]', 'applies at once to all jobs without a mode of their own').choices(
        ADMISSION_MODES,
      ),
    )
    .option(
      '--fleet-root <file>',
      'root.pem from the folder of a fleet, whose computers then count as your own',
    )
    .option('--no-fleet-root', 'forget the fleet')
    .action(
      async (
        mode: AdmissionModeView | undefined,
        options: ClientOptions & { fleetRoot?: string | false },
      ) => {
        const client = createClient(options)
        const file = options.fleetRoot
        const fleetRoot = file === false ? null : file && (await readTextArgument(file))
        const isQuery = mode === undefined && fleetRoot === undefined
        const admission = await (isQuery ? client.admission() : client.setAdmission({ mode, fleetRoot }))
        const fleet =
          admission.fleet === null
            ? ''
            : `\nThe computers of the fleet with root ${admission.fleet.slice(0, 16)} count as your own.`
        printResult(
          options,
          admission,
          makeCommandsPasteable(`${admission.mode}: ${describeAdmission(admission.mode)}${fleet}`),
        )
        if (!isQuery) await warnOfRefusedVolunteers(client)
      },
    )
}

function createDecisionCommand(name: string, { description, change, done, note }: Decision): Command {
  return createClientCommand(name)
    .description(description)
    .argument('<volunteer...>', NODE_HELP)
    .action(async (volunteers: string[], options: ClientOptions) => {
      const client = createClient(options)
      const changed: Awaited<ReturnType<ControlClient['changeVolunteer']>>[] = []
      // After a decision against a machine, its standing is no news.
      const isAgainst = note !== undefined || change.decision === 'forgotten'
      const line = ({ node, standing, own }: (typeof changed)[number]): string => {
        const mark = own && change.own === undefined ? ' as your own' : ''
        return `${node} ${done}${isAgainst ? '' : `; ${describeStanding(standing)}${standing.status === 'admitted' ? mark : ''}`}`
      }
      try {
        for (const volunteer of volunteers) changed.push(await client.changeVolunteer(volunteer, change))
      } finally {
        const result = {
          nodes: changed.map(({ node }) => node),
          standings: changed.map((one) => one.standing),
        }
        if (changed.length > 0) printResult(options, result, changed.map(line).join('\n'))
      }
      if (note === undefined) return
      printNote(makeCommandsPasteable(`${note} ${LOOPHOLES[(await client.admission()).mode] ?? ''}`.trim()))
    })
}

function createMoveCommand(): Command {
  return createClientCommand('move')
    .description("after a theft, give a volunteer's reputation and membership to its owner's new identity")
    .argument('<stolen>', NODE_HELP)
    .argument('<new>', 'the id that the owner gave you in person or by phone')
    .action(async (stolen: string, successor: string, options: ClientOptions) => {
      const { node, standing } = await createClient(options).changeVolunteer(successor, { replaces: stolen })
      printResult(
        options,
        { nodes: [node], standings: [standing] },
        `${node} has the reputation and membership now. The stolen identity is retired, and its recovery codes no longer work in this project.`,
      )
      printNote(
        makeCommandsPasteable(
          'The thief may have your invitation too. Withdraw it with: askee invite withdraw ID',
        ),
      )
    })
}

function createLabelCommand(): Command {
  return createClientCommand('label')
    .description('give a volunteer a label that only you see')
    .argument('<volunteer>', NODE_HELP)
    .argument('[label]', 'omit it to delete the label')
    .action(async (volunteer: string, label: string | undefined, options: ClientOptions) => {
      const { node } = await createClient(options).changeVolunteer(volunteer, { label: label ?? null })
      printResult(
        options,
        { nodes: [node] },
        `${node} ${label === undefined ? 'has no label' : 'is labeled'}`,
      )
    })
}
