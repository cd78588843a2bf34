import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { writeJobProgram } from '../e2e/job-program.ts'
import { pythonTestSkipReason } from '../e2e/python-folder.ts'
import { runTool } from '../programs/debian.ts'
import { bootstrapDebian, canStartMachine, Machine, ROOT } from './machine.ts'

const JOB = readFileSync(join(ROOT, 'installers/cluster/askee.yaml'), 'utf8')
const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'

it.skipIf(pythonTestSkipReason() !== null)(
  'OPS-5 the Kubernetes job matches the schema of its API',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-kubernetes-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    await runTool('python3', ['-m', 'venv', 'venv'], folder)
    await runTool(
      'venv/bin/pip',
      ['install', '--quiet', '--no-compile', 'kubernetes-validate==1.37.0'],
      folder,
    )
    const validate = (text: string) => {
      writeFileSync(join(folder, 'job.yaml'), text)
      return spawnSync(join(folder, 'venv/bin/kubernetes-validate'), ['--strict', 'job.yaml'], {
        cwd: folder,
        encoding: 'utf8',
      })
    }
    expect(validate(JOB)).toMatchObject({ status: 0, stdout: expect.stringContaining('passed') })
    expect(validate(JOB.replace('runAsUser', 'runAsUsr')).status).toBe(1)
  },
)

it.skipIf(!canStartMachine)(
  "OPS-5 the image builds without root, and computes with the Kubernetes job's arguments and restrictions",
  async () => {
    const base = await bootstrapDebian(
      'base.tar',
      'nodejs npm ca-certificates passwd',
      '--customize-hook=chroot "$1" useradd --uid 1000 --create-home node',
      // The host may reach its package registry through a proxy.
      `--customize-hook=upload ${CERTIFICATES} ${CERTIFICATES}`,
    )
    const machine = new Machine()
    onTestFinished(() => machine.stop())
    await machine.start('host')
    const at = (name: string): string => join(machine.home, name)
    await machine.run('mkdir image site; mkdir -p .config/containers')
    writeFileSync(
      at('.config/containers/containers.conf'),
      '[containers]\ncgroups = "disabled"\nnetns = "host"\n[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "none"\n',
    )
    copyFileSync(base, at('base.tar'))
    copyFileSync(join(machine.folder, 'askee.tgz'), at('image/askee.tgz'))
    copyFileSync(join(ROOT, 'installers/fleet/Dockerfile'), at('image/Dockerfile'))
    await machine.run(
      `podman import --change 'ENV NODE_EXTRA_CA_CERTS=${CERTIFICATES}' base.tar localhost/base`,
    )
    await machine.run('buildah build --isolation chroot --build-arg BASE=localhost/base --tag askee image')

    await machine.startAgent('researcher')
    await machine.run(
      'askee invite create --data researcher --own --site pods --purpose tests > site/site.txt',
    )
    const podman =
      'podman run --rm --init --read-only --cap-drop all --security-opt no-new-privileges --volume ~/site:/site:ro askee'
    const { executor } = JSON.parse(await machine.run(`${podman} doctor --json --data /data`))
    expect(executor.tier).toBe('contained')
    const terms = await machine.readTerms(`${podman} lend /site/site.txt`)
    const args: string[] = parse(JOB).spec.template.spec.containers[0].args
    const node = machine.try(
      `${podman} ${args.join(' ').replace('$(TERMS)', terms).replace('$(HOST)', 'host')}`,
    )
    await writeJobProgram(at('job.wasm'))
    const job = machine.run('askee run job.wasm --data researcher --sweep n=1..3 -- {n}')
    expect(await Promise.race([job, node])).toBe('123')
    expect(await node).toMatchObject({ code: 0, stderr: expect.stringContaining('no task for') })
  },
)
