import { writeFile } from 'node:fs/promises'
import { NODE_CAPABILITIES, type NodeCapability } from '@askee/client'
import { Command } from 'commander'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions, createCommaListParser, createIntegerParser } from '../options.ts'

export function createCertificateRequestCommand(): Command {
  return addAgentClientOptions(new Command('request'))
    .description('write a signed request for a certificate of this node, valid for five minutes')
    .argument('<file>', 'file to write, for askee authority issue')
    .requiredOption(
      '--capabilities <names>',
      `capabilities to request: ${NODE_CAPABILITIES.join(', ')}`,
      createCommaListParser(NODE_CAPABILITIES),
    )
    .option('--hours <n>', 'how long the certificate should be valid', createIntegerParser(24, 72), 24)
    .action(
      async (
        file: string,
        options: AgentClientOptions & { capabilities: NodeCapability[]; hours: number },
      ) => {
        const { capabilities, hours } = options
        await writeFile(
          file,
          await createClientFromOptions(options).certificateRequest({ capabilities, hours }),
        )
        if (options.json === true) return printJson({ file, capabilities, hours })
        printToStdout(`request written to ${file}`)
        printNote('Take it to the authority within five minutes: askee authority issue')
      },
    )
}
