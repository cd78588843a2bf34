import { execFileSync } from 'node:child_process'
import type { TlsCertificate } from '@askee/network'

export const DOMAIN = 'project.example'

/** Creates a self-signed certificate that is valid from now on. */
export function createCertificate(days = 90, domain = DOMAIN, ...options: string[]): TlsCertificate {
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -days ${days} -subj /CN=${domain}`
  const pem = execFileSync('openssl', [...request.split(' '), ...options], {
    encoding: 'utf8',
    stdio: 'pipe',
  })
  const [key = '', cert = ''] = pem.split(/(?=-----BEGIN CERTIFICATE)/)
  return { key, cert }
}
