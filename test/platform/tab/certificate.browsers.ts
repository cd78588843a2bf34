import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import { launchBrowser } from './launch.ts'
import { createFixture, startServer } from './project.ts'

it("OPS-3 status and the window raise an alarm when the server's certificate cannot be updated", async () => {
  const mesh = createFixture()
  const { client } = await startServer(mesh)
  const problem = async () => (await client.status()).certificateProblem
  expect(await problem()).toBeUndefined()
  writeFileSync(join(mesh.directory, 'server.pem'), '')
  await expect.poll(problem).toContain('server.pem')
  const { stdout } = await askee(['status', '--data', join(mesh.directory, 'requester')])
  expect(stdout).toMatch(/ALARM +the certificate was not updated/)
  const page = await (await launchBrowser('Chromium')).newPage()
  await page.goto((await client.openWindow()).url)
  await page.getByText('This server needs a new certificate').waitFor()
  await page.screenshot({ path: 'dist/screenshots/certificate-alarm.png' })
})
