import { writeFile } from 'node:fs/promises'
import { NODE_CAPABILITIES, type NodeCapability } from '@askee/client'
import { Command } from 'commander'
import { printData, printJson, printNote } from '../../terminal/output.ts'
import { type AgentOptions, addAgentOptions } from '../consent/options.ts'
import { commaListParser, controlClient, integerParser } from '../options.ts'

export function certificateRequestCommand(): Command {
  return addAgentOptions(new Command('request'))
    .description('write a signed request for a certificate of this node, valid for five minutes')
    .argument('<file>', 'file to write, for askee authority issue')
    .requiredOption(
      '--capabilities <names>',
      `capabilities to request: ${NODE_CAPABILITIES.join(', ')}`,
      commaListParser(NODE_CAPABILITIES),
    )
    .option('--hours <n>', 'how long the certificate should be valid', integerParser(24, 72), 24)
    .action(
      async (file: string, options: AgentOptions & { capabilities: NodeCapability[]; hours: number }) => {
        const { capabilities, hours } = options
        await writeFile(file, await controlClient(options).certificateRequest({ capabilities, hours }))
        if (options.json === true) return printJson({ file, capabilities, hours })
        printData(`request written to ${file}`)
        printNote('Take it to the authority within five minutes: askee authority issue')
      },
    )
}
