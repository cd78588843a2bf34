import { NODE_CAPABILITIES, type NodeCapability } from '@askee/client'
import { Command, Option } from 'commander'
import { printJson, printToStdout } from '../../terminal/output.ts'
import { readFileArgument } from '../files.ts'

export function createAuthorityVerifyCommand(): Command {
  return new Command('verify')
    .description("verify a node's certificate against an authority's root and its current revocation lists")
    .argument(
      '<directory>',
      'directory with root.pem, the intermediate certificates and all revocation lists',
    )
    .argument('<certificate>', 'certificate file')
    .addOption(
      new Option('--capability <name>', 'a capability that the certificate must have').choices(
        NODE_CAPABILITIES,
      ),
    )
    .option('--json', 'print one JSON value and nothing else on standard output')
    .action(
      async (directory: string, file: string, options: { capability?: NodeCapability; json?: boolean }) => {
        const { verifyIssuedCertificate } = await import('@askee/agent/authority')
        const pem = Buffer.from(await readFileArgument(file)).toString('latin1')
        const { node, capabilities, serial, notAfter } = await verifyIssuedCertificate(
          directory,
          pem,
          options.capability,
        )
        if (options.json === true) return printJson({ node, capabilities, serial, notAfter })
        printToStdout(
          `valid until ${new Date(notAfter).toISOString()}: ${node} may ${capabilities.join(', ')}`,
        )
      },
    )
}
