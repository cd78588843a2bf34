import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { launchBrowser } from './launch.ts'
import { createFixture, invite, startServer } from './project.ts'
import { agree, countFinishedTasks, press, waitForHeadline } from './visitor.ts'

const JOB = `import askee, numpy
def total(n):
    return int(numpy.arange(n).sum())
print(list(askee.map(total, [10, 10**5], data="requester", f=0, progress=False).values()))`

it('DSK-3 WSM-8 WSM-13 a tab runs Python with NumPy', async ({ signal }) => {
  const mesh = createFixture()
  await startServer(mesh)
  const page = await (await launchBrowser('Chromium')).newPage()
  await page.goto((await invite(mesh)).url)
  await agree(page)
  await waitForHeadline(page, 'Waiting for work')
  const options = { cwd: mesh.directory, env: { ...process.env, ASKEE_COMMAND: ASKEE_BIN_PATH }, signal }

  const job = promisify(execFile)(String(process.env.PYTHON), ['-c', JOB], options)
  const [{ stdout }] = await Promise.all([job, press(page, 'Download')])

  expect(stdout).toBe('[45, 4999950000]\n')
  await expect.poll(() => countFinishedTasks(page)).toBeGreaterThan(0)
})
