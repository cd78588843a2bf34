import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer as createProxy } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { GSL } from '../../../packages/toolchain/src/recipes.ts'
import { askee } from '../../fixtures/askee.ts'

const PROGRAM = `#include <stdio.h>
#include <gsl/gsl_sf_bessel.h>
int main(void) { printf("%.12f\\n", gsl_sf_bessel_J0(5.0)); }`
const URL_OF_RELEASE = 'ftp.gnu.org/gnu/gsl/gsl-2.7.1.tar.gz'

// The server has Debian's archive of GSL, because tests cannot reach GNU's. Askee accepts either, by its hash.
describe.skipIf(!existsSync('/usr/lib/apt/apt-helper'))(
  'a library on a system without apt (needs Debian 12)',
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-download-'))
    const path = (name: string): string => join(folder, name)
    const requests: string[] = []
    const proxy = createProxy()
    let served: Buffer
    let env: Record<string, string>
    const compile = () => askee(['cc', path('bessel.c'), '-lgsl', '-o', path('bessel.wasm')], env)

    beforeAll(async () => {
      writeFileSync(path('bessel.c'), PROGRAM)
      writeFileSync(path('empty.c'), 'int main(void) {}')
      // The compiler comes from pip, before the proxy takes over.
      expect(
        await askee(['cc', path('empty.c'), '-o', path('empty.wasm')], { ASKEE_CACHE: path('cache') }),
      ).toMatchObject({ code: 0 })
      const mirrors = execFileSync('apt-get', ['indextargets', '--format', '$(REPO_URI)'], {
        encoding: 'utf8',
      })
      for (const mirror of new Set(mirrors.trim().split('\n'))) {
        const url = `${mirror}pool/main/${'debian' in GSL.source && GSL.source.debian}`
        if (spawnSync('/usr/lib/apt/apt-helper', ['download-file', url, path('gsl.tar.gz')]).status === 0)
          break
      }
      const request = 'req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=ftp.gnu.org'
      const pem = execFileSync('openssl', request.split(' '), { encoding: 'utf8', stdio: 'pipe' })
      writeFileSync(path('authority.pem'), pem.slice(pem.indexOf('-----BEGIN CERTIFICATE')))
      const website = createServer({ key: pem, cert: pem }, ({ headers, url }, response) => {
        requests.push(`${headers.host}${url}`)
        response.end(served)
      })
      proxy.on('connect', (_, socket) =>
        socket.write('HTTP/1.1 200 OK\r\n\r\n', () => website.emit('connection', socket)),
      )
      await once(proxy.listen(0, '127.0.0.1'), 'listening')
      mkdirSync(path('bin'))
      for (const name of readdirSync('/usr/bin').filter((one) => !one.startsWith('apt')))
        symlinkSync(join('/usr/bin', name), path(`bin/${name}`))
      const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
      env = {
        ...{ https_proxy: address, HTTPS_PROXY: address, no_proxy: '', NO_PROXY: '' },
        ...{ PATH: path('bin'), ASKEE_CACHE: path('cache'), NODE_EXTRA_CA_CERTS: path('authority.pem') },
      }
    }, 900_000)
    afterAll(() => {
      proxy.close()
      rmSync(folder, { recursive: true })
    })

    it('WSM-6 refuses an archive with another hash, and names the address', async () => {
      served = Buffer.from('a login page')
      const { code, stderr } = await compile()
      expect(stderr).toMatch(
        /apt is missing.*expected the SHA-256 dcb0fbd4.*Get it from https:\/\/ftp\.gnu\.org/s,
      )
      expect(code).toBe(1)
    })

    it('WSM-6 builds a GSL program from the release site', async () => {
      served = readFileSync(path('gsl.tar.gz'))
      expect(await compile()).toMatchObject({ code: 0 })
      expect(requests.at(-1)).toBe(URL_OF_RELEASE)
      // Abramowitz and Stegun, table 9.1.
      expect((await askee(['run', '--local', path('bessel.wasm')], env)).stdout).toContain('-0.177596771314')
    }, 2_400_000)
  },
)
