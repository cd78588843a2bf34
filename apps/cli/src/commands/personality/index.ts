import type { ContinentSettingRequest, FragmentExchangeSettingRequest } from '@askee/client'
import { Argument, Command } from 'commander'
import { printJson, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions } from '../options.ts'
import {
  formatAnnouncedPersonality,
  formatPartnerHistory,
  formatPartnerTable,
  showPersonality,
} from './format.ts'
import { createPersonalityRestoreCommand, createPersonalitySharesCommand } from './shares.ts'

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
    createPersonalitySharesCommand(),
    createPersonalityRestoreCommand(),
  ]) {
    command.addCommand(one)
  }
  return command
}

function showCommand(): Command {
  return addAgentClientOptions(new Command('show'))
    .description("show this agent's traits and fragments, or what another node announced")
    .argument('[node]', 'id of another node')
    .action(async (node: string | undefined, options: AgentClientOptions) => {
      const client = createClientFromOptions(options)
      if (node === undefined) return showPersonality(await client.personality(), options)
      const other = await client.personalityOf(node)
      if (options.json === true) return printJson(other)
      printToStdout(formatAnnouncedPersonality(other).join('\n'))
    })
}

function partnersCommand(): Command {
  return addAgentClientOptions(new Command('partners'))
    .description("list this agent's partners, most recent first; with a node, show their interactions")
    .argument('[node]', 'its id, or a unique part of it')
    .action(async (node: string | undefined, options: AgentClientOptions) => {
      const client = createClientFromOptions(options)
      if (node !== undefined) {
        const partner = await client.partner(node)
        if (options.json === true) return printJson(partner)
        printToStdout(formatPartnerHistory(partner).join('\n'))
        return
      }
      const partners = await client.partners()
      if (options.json === true) return printJson(partners)
      printToStdout(partners.length === 0 ? 'this agent has no partners yet' : formatPartnerTable(partners))
    })
}

const SETTINGS: readonly FragmentExchangeSettingRequest['setting'][] = ['on', 'off', 'with-consent']

function fragmentsCommand(): Command {
  const setting = new Argument('<setting>', 'with-consent: only while one of your consents is live (default)')
  return addAgentClientOptions(new Command('fragments'))
    .description(
      'set whether this computer exchanges fragments: it stores those of others, and they store its own',
    )
    .addArgument(setting.choices(SETTINGS))
    .action(async (chosen: FragmentExchangeSettingRequest['setting'], options: AgentClientOptions) =>
      showPersonality(await createClientFromOptions(options).exchangeFragments({ setting: chosen }), options),
    )
}

const CONTINENTS: readonly NonNullable<ContinentSettingRequest['place']>[] = [
  'Africa',
  'Antarctica',
  'Asia',
  'Europe',
  'North America',
  'Oceania',
  'South America',
]

function placeCommand(): Command {
  return addAgentClientOptions(new Command('place'))
    .description("set the agent's continent; it is never sent to others")
    .addArgument(new Argument('<continent>').choices([...CONTINENTS, 'none']))
    .action(async (chosen: string, options: AgentClientOptions) => {
      const place = CONTINENTS.find((one) => one === chosen) ?? null
      return showPersonality(await createClientFromOptions(options).placePersonality({ place }), options)
    })
}
