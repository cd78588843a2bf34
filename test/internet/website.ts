/**
 * A test web server for several domains, some of which misbehave. It runs on a simulated host as `website.ts
 * DIRECTORY`, where the directory holds `site.key`, `site.pem` and each domain's published file as `DOMAIN.txt`.
 */
import { existsSync, readFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { join } from 'node:path'

const BAD: Readonly<Record<string, (response: ServerResponse) => unknown>> = {
  'moved.example': (response) =>
    response.writeHead(302, { location: 'https://uni.example/.well-known/askee-participation' }).end(),
  'slow.example': () => {},
  'endless.example': (response) => {
    const piece = Buffer.alloc(65_536, 'v=1;consent=ready;')
    const more = (): void => {
      while (!response.destroyed && response.write(piece));
    }
    response.on('drain', more)
    more()
  },
}

const directory = process.argv[2] ?? '.'
const read = (name: string): Buffer => readFileSync(join(directory, name))
createServer({ key: read('site.key'), cert: read('site.pem') }, ({ headers, url }, response) => {
  const host = headers.host ?? ''
  const file = `${host}.txt`
  if (BAD[host] !== undefined) BAD[host](response)
  else if (url === '/.well-known/askee-participation' && existsSync(join(directory, file)))
    response.end(read(file))
  else response.writeHead(404).end('there is none')
}).listen(443, () => process.stdout.write('ready\n'))
