import { readFileSync } from 'node:fs'

export interface Step {
  readonly name: string
  readonly script: string
  readonly network?: 'own' | 'host'
}

const README = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8')
const GUIDE = readFileSync(new URL('../../../docs/install.md', import.meta.url), 'utf8')

/** `start TEXT COMMAND…` leaves a command running once it has printed the text, and fails if it ends before. */
export const SHELL_FUNCTIONS = `start() {
  exec {output}< <("\${@:2}" 2>&1)
  while read -r -u $output line; do echo "$line"; if [[ $line == *"$1"* ]]; then cat <&$output & return; fi; done
  return 1
}`

export const FIRST_STEPS: readonly Step[] = [
  { name: 'no build tools', script: '! command -v cc c++ make python python3 cargo' },
  { name: 'npm ci', script: 'npm ci', network: 'host' },
  // It exits with 0 only if every accepted result equals a local run.
  { name: 'npm run simulate', script: 'npm run simulate' },
]

export const FURTHER_STEPS: readonly Step[] = [
  {
    name: 'a mesh that stays',
    script: `start 'Ctrl-C stops' npm run simulate -- --keep\n${quote(/(?<=`)npx askee [^`]+/g).join('\n')}`,
  },
  { name: 'npm run app', script: 'start http://127.0.0.1 npm run app' },
  { name: 'npm run tab', script: 'start http://127.0.0.1 npm run tab' },
  {
    name: 'install the tarball',
    script: quote(/^npm run pack\n.*/gm)
      .map(withPrefix)
      .join('\n'),
    network: 'host',
  },
  {
    name: 'run a job',
    script: quote(/^askee .* --data .*/gm)
      .map((line) => line.replace(/^askee join.*/, "echo yes | script -qec '$&' /dev/null"))
      .concat('grep -x "askee 1" answers/LICENSE-MIT.out')
      .join('\n'),
  },
  // It uses npm's cache. Without a network there is no Electron, so the packages open the browser.
  { name: 'npm run installer', script: 'npm run installer -- linux --uncompressed' },
  {
    name: 'install from git',
    script: `rm -r ~/.local/{bin,lib}; clone=$PWD; cd\n${quote(
      /(?<=`)npm install -g [^`]*git\+file[^`]*/g,
      GUIDE,
    )
      .map((line) => withPrefix(line.replace('/path/to/clone', '$clone')))
      .join('\n')}`,
    network: 'host',
  },
  { name: 'compute with that installation', script: 'askee simulate --nodes 3 --workload primes' },
  { name: 'update from 0.7.0', script: '. test/platform/stock/update.sh', network: 'host' },
]

/** Returns a page's commands that match a pattern. */
function quote(pattern: RegExp, page: string = README): string[] {
  const commands = page.match(pattern)
  if (commands === null) throw new Error(`the page has no command that matches ${pattern}`)
  return commands
}

function withPrefix(command: string): string {
  return `${command} --prefix ~/.local`
}
