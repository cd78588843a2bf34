import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { AgentMeshFixture, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import { PYTHON_PACKAGE_PATH } from '../../fixtures/python-folder.ts'

const PROGRAM = `#include <stdio.h>
#include <stdlib.h>
#include <time.h>
int main(void) {
  char name[20];
  scanf("%19s", name);
  printf("%s %s", getenv(name) ?: "unset", localtime(&(time_t){0})->tm_zone);
}`

it('WSM-12 a compiled program that Python sends has its time zone and a home, and fails for its variables', async () => {
  const mesh = new AgentMeshFixture()
  onTestFinished(() => mesh.stop())
  await mesh.hostVolunteer('volunteer', await mesh.host('requester'))
  const cwd = mesh.directory
  const env = {
    ...process.env,
    ...{ PYTHONPATH: join(PYTHON_PACKAGE_PATH, 'src'), ASKEE_COMMAND: ASKEE_BIN_PATH },
    ...{ TZ: 'JST-9', NO_COLOR: '1', UNSENT: '1' },
  }
  const script = `import askee
options = dict(purpose="${TEST_CONSENT_PURPOSE}", f=0, data="requester")
for result in sorted(askee.map("p.wasm", ["HOME", "NO_COLOR", "UNSENT"], **options), key=lambda one: one.index):
    print(result.error or result.stdout.decode())`
  writeFileSync(join(cwd, 'p.c'), PROGRAM)
  writeFileSync(join(cwd, 'script.py'), script)
  await promisify(execFile)(process.execPath, [ASKEE_BIN_PATH, 'cc', 'p.c', '-o', 'p.wasm'], { cwd })
  const { stdout } = await promisify(execFile)('python3', ['-B', 'script.py'], { cwd, env })
  expect(stdout).toMatch(/^\/home JST\nunset JST\n.* read the environment variable UNSENT/)
})
