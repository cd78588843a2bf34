import { expect, it } from 'vitest'
import { PythonEnvironment } from '../python/environment.ts'
import { launchBrowser } from './launch.ts'
import { createFixture, invite, startServer } from './project.ts'
import { agree, countFinishedTasks, press, waitForHeadline } from './visitor.ts'

const JOB = `import askee, numpy
def total(n):
    return int((numpy.arange(n) ** 2).sum())
print(list(askee.map(total, [10, 100], f=0, progress=False).values()))`

it('DSK-3 WSM-8 a tab runs Python with NumPy', async () => {
  const mesh = createFixture()
  const python = new PythonEnvironment(mesh.directory, ['numpy'])
  await startServer(mesh)
  const page = await (await launchBrowser('Chromium')).newPage()
  await page.goto((await invite(mesh)).url)
  await agree(page)
  await waitForHeadline(page, 'Waiting for work')
  // The first job on a machine downloads and converts the runtime.
  page.setDefaultTimeout(0)

  const [output] = await Promise.all([python.run('-c', JOB), press(page, 'Download')])

  expect(output).toBe('[285, 328350]\n')
  await expect.poll(() => countFinishedTasks(page)).toBeGreaterThan(0)
})
