import { Command, InvalidArgumentError, Option } from 'commander'
import { addAgentOptions } from '../agent/agent.ts'
import { collectOptionValues } from '../options.ts'

const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory'
/** Options of `askee agent` that mean something else for a server. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  'tls-cert': 'certificate chain (PEM) to use instead of ACME; reloaded when it changes',
  listen: 'address to listen on besides port 443, repeatable (default: port 4001 on all interfaces)',
  relay: 'always on for a server',
}

export function createServeCommand(): Command {
  const command: Command = new Command('serve')
    .description("run your project's server: its jobs, relay and invitation page on port 443")
    .option(
      '--domain <domain>',
      "this computer's DNS name; without it, the stored settings apply (askee help operators/server)",
    )
    .option('--agree-tos', "agree to the certificate authority's terms of service; a terminal asks")
    .option('--email <address>', 'contact address for the certificate authority; expect no mail about expiry')
    .addOption(
      new Option('--acme-directory <address>', 'ACME directory of the certificate authority')
        .env('ASKEE_ACME_DIRECTORY')
        .argParser(parseHttpsUrl)
        .default(LETS_ENCRYPT, "Let's Encrypt"),
    )
    .option(
      '--behind-proxy <host:port>',
      'serve plain HTTP there, for a reverse proxy on port 443',
      parseEndpoint,
    )
    .option(
      '--release <place>',
      'folder or https address of a release, whose installers are checked and copied for the page',
    )
    .option(
      '--installer <place>',
      'file or https address of a further installer that the page offers; repeatable',
      collectOptionValues,
    )
    .option('--no-tab', 'do not offer visitors to help in a browser tab')
    .addOption(
      new Option(
        '--install-service',
        'run as a systemd service, now and at every boot; calls sudo',
      ).conflicts(['check', 'control']),
    )
    .option('--check', 'check that the running server can be reached, then exit')
    .action(async () => (await import('./run.ts')).runServe(command))
  for (const option of addAgentOptions(command).options)
    option.description = DESCRIPTIONS[option.name()] ?? option.description
  return command
}

function parseHttpsUrl(text: string): string {
  if (URL.parse(text)?.protocol === 'https:') return text
  throw new InvalidArgumentError('expected an https address')
}

function parseEndpoint(text: string): string {
  const port = Number(/^(?:[\w.-]+|\[[\da-f:]+\]):(\d+)$/i.exec(text)?.[1])
  if (port >= 1 && port <= 65_535) return text
  throw new InvalidArgumentError('expected an address like 127.0.0.1:8080')
}
