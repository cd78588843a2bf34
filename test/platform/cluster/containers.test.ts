import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { writeJobProgram } from '../../fixtures/job-program.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'
import { pythonTestSkipReason } from '../../fixtures/python-folder.ts'
import { runTool } from '../programs/debian.ts'
import { bootstrapDebian, canStartMachine, Machine, ROOT } from './machine.ts'

const JOB = readFileSync(join(ROOT, 'installers/cluster/askee.yaml'), 'utf8')
const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'
const IMPORT_BASE = `podman import --change 'ENV NODE_EXTRA_CA_CERTS=${CERTIFICATES}' base.tar localhost/base`
/** The machine has neither systemd nor cgroups. Podman's default locks would be in the host's /dev/shm. */
const PODMAN_SETTINGS = `[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
lock_type = "file"
[containers]
cgroups = "disabled"
`

/** Starts a machine whose home has the base image as `base.tar`, and `installers/fleet` with the package as `image`. */
async function startBuildMachine(): Promise<Machine> {
  const base = await bootstrapDebian(
    'base.tar',
    'nodejs npm libatomic1 ca-certificates passwd',
    '--customize-hook=chroot "$1" useradd --uid 1000 --create-home node',
    // The host may reach its package registry through a proxy.
    `--customize-hook=upload ${CERTIFICATES} ${CERTIFICATES}`,
  )
  const machine = new Machine()
  // Deleting the layers of the images can take minutes on a busy computer.
  onTestFinished(() => machine.stop(), 600_000)
  await machine.start('host')
  copyFileSync(base, join(machine.home, 'base.tar'))
  await machine.run('mkdir image')
  copyFileSync(join(machine.folder, 'askee.tgz'), join(machine.home, 'image/askee.tgz'))
  for (const file of ['Dockerfile', 'compose.yaml'])
    copyFileSync(join(ROOT, 'installers/fleet', file), join(machine.home, 'image', file))
  return machine
}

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
    const machine = await startBuildMachine()
    const at = (name: string): string => join(machine.home, name)
    await machine.run('mkdir site; mkdir -p .config/containers')
    writeFileSync(at('.config/containers/containers.conf'), `${PODMAN_SETTINGS}netns = "host"\n`)
    await machine.run(IMPORT_BASE)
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

it.skipIf(!canStartMachine)(
  'OPS-1 the Compose file runs a fleet that computes, also after its containers are replaced',
  async () => {
    const machine = await startBuildMachine()
    const server = '10.99.0.1'
    const passphrase = '--device-key passphrase --device-passphrase-file /run/secrets/passphrase'
    // Podman's default limits for root may be above those of the host.
    const limits = 'default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]'
    writeFileSync(join(machine.home, 'containers.conf'), PODMAN_SETTINGS + limits)
    // Podman runs as root, as Docker does. Its layers cannot be stored on the machine's own overlay.
    await machine.run(
      `cp containers.conf /etc/containers; mkdir -p layers /var/lib/containers; mount --bind layers /var/lib/containers
      ${IMPORT_BASE}; cd image
      (umask 077; openssl rand -hex 32 > passphrase; touch code); chown 1000 passphrase code
      BUILDAH_ISOLATION=chroot podman-compose build --build-arg BASE=localhost/base service
      ip netns add server; ip -n server link set lo up
      ip -n server link add name lan up type bridge; ip -n server address add ${server}/24 dev lan`,
      'root',
    )
    // Only the build needs the host's network. The services get one without a route to the outside.
    const onServer = (command: string) =>
      machine.run(`cd image; nsenter --net=/run/netns/server ${command}`, 'root')
    const compose = (args: string) => onServer(`podman-compose ${args}`)
    const askeeIn = (service: string, args: string) => compose(`exec -T ${service} askee ${args}`)
    const readId = async (service: string): Promise<string> => {
      let id = ''
      await waitForCondition(service, async () => {
        id = await askeeIn(service, 'status --id --data /data').catch(() => '')
        return id !== ''
      })
      return id.trim()
    }

    await compose(`run --rm -T service fleet init /data --name University --at ${server}:7443 ${passphrase}`)
    await compose('up -d service relay backups')
    await askeeIn('service', 'fleet code /data --machines 50 > code')
    await compose('up -d machine')
    const readIds = async () => [await readId('relay'), await readId('backups'), await readId('machine')]
    const ids = await readIds()
    const relay = `/ip4/${server}/tcp/4001/p2p/${ids[0]}`

    const researcher = (args: string) => onServer(`askee ${args}`)
    await researcher(`start --unattended --bootstrap ${relay}`)
    const { link } = JSON.parse(await researcher('invite create --own --purpose tests --json'))
    await askeeIn('service', `fleet policy /data --invitation '${link}' --peer ${relay} ${passphrase}`)
    await askeeIn('machine', 'fleet sync --data /data')
    expect(JSON.parse(await askeeIn('service', 'fleet machines /data --json'))).toMatchObject([
      { node: ids[2] },
    ])
    await writeJobProgram(join(machine.home, 'job.wasm'))
    expect(await researcher('run ~/job.wasm --sweep n=1..3 -- {n}')).toBe('123')

    await compose('down')
    await compose('up -d')
    expect(await readIds()).toEqual(ids)
    expect(await researcher('run ~/job.wasm --sweep n=4..6 -- {n}')).toBe('456')
  },
)
