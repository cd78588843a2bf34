import type { ContinentRequest, FragmentExchangeRequest } from '@askee/client'
import { Argument, Command } from 'commander'
import { printData, printJson } from '../../terminal/output.ts'
import { type AgentOptions, addAgentOptions } from '../consent/options.ts'
import { controlClient } from '../options.ts'
import {
  formatAnnouncedPersonality,
  formatPartnerHistory,
  formatPartnerTable,
  showPersonality,
} from './format.ts'
import { personalityRestoreCommand, personalitySharesCommand } from './shares.ts'

/** `askee personality`: shows this agent's traits, its partners, and which nodes store its fragments. */
export function personalityCommand(): Command {
  const command = new Command('personality').description(
    "show this agent's personality and partners, or restore it after a loss (default: show)",
  )
  command.addCommand(showCommand(), { isDefault: true })
  for (const one of [
    partnersCommand(),
    fragmentsCommand(),
    placeCommand(),
    personalitySharesCommand(),
    personalityRestoreCommand(),
  ]) {
    command.addCommand(one)
  }
  return command
}

function showCommand(): Command {
  return addAgentOptions(new Command('show'))
    .description("show this agent's traits and fragments, or what another node announced")
    .argument('[node]', 'id of another node')
    .action(async (node: string | undefined, options: AgentOptions) => {
      const client = controlClient(options)
      if (node === undefined) return showPersonality(await client.personality(), options)
      const other = await client.personalityOf(node)
      if (options.json === true) return printJson(other)
      printData(formatAnnouncedPersonality(other).join('\n'))
    })
}

function partnersCommand(): Command {
  return addAgentOptions(new Command('partners'))
    .description("list this agent's partners, most recent first; with a node, show their interactions")
    .argument('[node]', 'its id, or a unique part of it')
    .action(async (node: string | undefined, options: AgentOptions) => {
      const client = controlClient(options)
      if (node !== undefined) {
        const partner = await client.partner(node)
        if (options.json === true) return printJson(partner)
        printData(formatPartnerHistory(partner).join('\n'))
        return
      }
      const partners = await client.partners()
      if (options.json === true) return printJson(partners)
      printData(partners.length === 0 ? 'this agent has no partners yet' : formatPartnerTable(partners))
    })
}

const SETTINGS: readonly FragmentExchangeRequest['setting'][] = ['on', 'off', 'with-consent']

function fragmentsCommand(): Command {
  const setting = new Argument('<setting>', 'with-consent: only while one of your consents is live (default)')
  return addAgentOptions(new Command('fragments'))
    .description(
      'set whether this computer exchanges fragments: it stores those of others, and they store its own',
    )
    .addArgument(setting.choices(SETTINGS))
    .action(async (chosen: FragmentExchangeRequest['setting'], options: AgentOptions) =>
      showPersonality(await controlClient(options).exchangeFragments({ setting: chosen }), options),
    )
}

const CONTINENTS: readonly NonNullable<ContinentRequest['place']>[] = [
  'Africa',
  'Antarctica',
  'Asia',
  'Europe',
  'North America',
  'Oceania',
  'South America',
]

function placeCommand(): Command {
  return addAgentOptions(new Command('place'))
    .description("set the agent's continent; it is never sent to others")
    .addArgument(new Argument('<continent>').choices([...CONTINENTS, 'none']))
    .action(async (chosen: string, options: AgentOptions) => {
      const place = CONTINENTS.find((one) => one === chosen) ?? null
      return showPersonality(await controlClient(options).placePersonality({ place }), options)
    })
}
