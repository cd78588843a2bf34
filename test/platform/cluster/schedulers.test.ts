import { copyFileSync, readdirSync, readFileSync, writeFile } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { waitForCondition } from '../../fixtures/mesh.ts'
import { runTool } from '../programs/debian.ts'
import { canStartMachine, descendantsOf, Machine, ROOT, readProcess } from './machine.ts'

const SLURM = `cat > /etc/slurm/slurm.conf <<END
ClusterName=test
SlurmctldHost=localhost
SlurmUser=slurm
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/lib/slurm/slurmd
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
SlurmdParameters=config_overrides
MailProg=/bin/true
NodeName=localhost CPUs=2 RealMemory=4096
PartitionName=all Nodes=ALL Default=YES
END
echo CgroupPlugin=disabled > /etc/slurm/cgroup.conf
# Slurm resolves names only if an interface has an address other than 127.0.0.1.
ip address add 192.0.2.1/32 dev lo
install -d -o munge /run/munge; runuser -u munge munged; slurmctld; slurmd`

const CONDOR = `cat > /etc/condor/config.d/99-test <<END
use ROLE:Personal
use SECURITY:user_based
SEC_DEFAULT_AUTHENTICATION_METHODS=FS
$(for right in WRITE READ DAEMON NEGOTIATOR ADMINISTRATOR; do echo "ALLOW_$right=*"; done)
CONDOR_HOST=127.0.0.1
NETWORK_INTERFACE=127.0.0.1
ENABLE_IPV6=false
UID_DOMAIN=localhost
TRUST_UID_DOMAIN=true
MAIL=/bin/true
BASE_CGROUP=
# It would change settings of the host that have no namespace.
ENABLE_KERNEL_TUNING=false
STARTD_DETECT_GPUS=
ENABLE_URL_TRANSFERS=false
RUNBENCHMARKS=false
NUM_CPUS=2
MEMORY=4096
NEGOTIATOR_INTERVAL=2
NEGOTIATOR_CYCLE_DELAY=2
END
install -d -o condor /run/condor /run/lock/condor; condor_master`

const SCHEDULERS = [
  {
    name: 'Slurm',
    file: 'askee.sbatch',
    setup: SLURM,
    isReady: 'sinfo -h | grep idle',
    isEmpty: 'test -z "$(squeue -h)"',
    cancel: (pid: number) =>
      `scancel 1_${/SLURM_ARRAY_TASK_ID=(\d+)/.exec(readProcess(pid, 'environ'))?.[1]}`,
  },
  {
    name: 'HTCondor',
    file: 'askee.sub',
    setup: CONDOR,
    isReady: 'condor_status | grep Unclaimed && condor_q',
    isEmpty: 'test -z "$(condor_q -af ProcId)"',
    cancel: (pid: number) =>
      `condor_rm 1.$(sed -n 's/^ProcId = //p' ${/_CONDOR_JOB_AD=([^\0]+)/.exec(readProcess(pid, 'environ'))?.[1]})`,
  },
]

/** Gives the tasks below a process an ordinary share of the CPU. They yield to everything, and would starve beside other tests. */
function raisePriority(parent: number): void {
  for (const pid of descendantsOf(parent))
    if (readProcess(pid, 'autogroup').includes('nice 19')) writeFile(`/proc/${pid}/autogroup`, '0', () => {})
}

/** The highest CPU time among the processes that a node has started, in seconds. */
function taskSecondsOf(node: number): number {
  const stats = descendantsOf(node).map((pid) =>
    readProcess(pid, 'stat')
      .replace(/^.*\) /s, '')
      .split(' '),
  )
  return Math.max(0, ...stats.map((fields) => (Number(fields[11]) + Number(fields[12])) / 100 || 0))
}

it.skipIf(!canStartMachine).for(SCHEDULERS)(
  'OPS-5 nodes from the documented file for $name fit their slots, hand over when cancelled, and exit when idle',
  async ({ file, setup, isReady, isEmpty, cancel }, { annotate }) => {
    const machine = new Machine()
    onTestFinished(() => machine.stop())
    await machine.start()
    const { home } = machine
    const succeeds = (script: string) => async () => (await machine.try(script)).code === 0
    await machine.run(`(${setup}\n) > daemons.log 2>&1`, 'root')
    const source = join(import.meta.dirname, 'divide.c')
    await runTool('clang', ['-O2', '-o', 'divide', source], home)
    await runTool('clang', ['--target=wasm32-wasi', '-O2', '-o', 'divide.wasm', source], home, {
      PATH: '/usr/bin',
    })
    // A task must outlast 7 s even if it runs twice as fast as the fastest sample, as it can once other tests end.
    const sampling = "bash -c 'TIMEFORMAT=%U; for i in 1 2 3; do time ./divide 50 1 > /dev/null; done' 2>&1"
    const seconds = Math.min(...(await machine.run(sampling)).trim().split('\n').map(Number))
    const millions = Math.ceil((16 * 50) / seconds)

    const [researcher] = await Promise.all([machine.startAgent('researcher'), machine.startAgent('desktop')])
    const page = readFileSync(join(ROOT, 'docs/operators/clusters.md'), 'utf8')
    const documented = (start: string) => page.split('\n').find((line) => line.startsWith(start)) ?? 'false'
    await machine.run('mkdir -p .local/share; ln -s ~/researcher .local/share/askee')
    await machine.run(documented('askee invite create'))
    await machine.run('askee invite create --own --purpose "lab analyses" > own.txt')
    const joining = 'askee join own.txt --data desktop'
    await machine.run(`${joining} --accept-terms ${await machine.readTerms(joining)}`)
    const terms = await machine.readTerms(documented('askee lend'))
    copyFileSync(join(ROOT, 'installers/cluster', file), join(home, file))
    await waitForCondition('the scheduler', succeeds(isReady))
    const submit = documented(file === 'askee.sub' ? 'condor_submit' : 'sbatch')
    await machine.run(submit.replace('20', '2').replace('TERMS', terms))
    const site = async () => (await researcher.volunteers({ search: 'campus' })).volunteers[0]
    await waitForCondition('two nodes', async () => (await site())?.siteNodes === 2)
    const sockets = await machine.run('ss --no-header --listening --tcp --udp --processes')
    // Only this user's processes are named. HTCondor's shadows are among them.
    const agents = sockets.match(/"(?!condor)[^"]*",pid=\d+/g) ?? []
    expect(new Set(agents).size, `only the two agents listen: ${sockets}`).toBe(2)

    const job = machine.run(`askee run divide.wasm --sweep seed=1..3 --output-dir out -- ${millions} {seed}`)
    job.catch(() => undefined)
    const raising = setInterval(() => raisePriority(machine.pid), 1000)
    onTestFinished(() => clearInterval(raising))
    const findBusy = () => machine.listNodes().find((pid) => taskSecondsOf(pid) > 7)
    await waitForCondition('a task of 7 s', async () => findBusy() !== undefined, 600)
    expect(await site()).toMatchObject({ cpus: 2 })
    const [{ id = '' } = {}] = await researcher.campaigns()
    const checkpoints = async () =>
      (await researcher.overview(id)).tasks.flatMap(({ progress }) => progress?.checkpoint?.cpuTimeMs ?? [])
    expect(await checkpoints()).toEqual([])
    const node = findBusy() ?? 0
    let spent = taskSecondsOf(node)
    const cancelling = machine.run(cancel(node))
    await waitForCondition('its exit', async () => {
      spent = Math.max(spent, taskSecondsOf(node))
      return readProcess(node, 'cmdline') === ''
    })
    await cancelling
    const lost = spent - Math.max(0, ...(await checkpoints())) / 1000
    await annotate(`${lost.toFixed(2)} of ${spent} CPU seconds were lost`)
    expect(Math.abs(lost)).toBeLessThan(5)

    await job
    for (const seed of [1, 2, 3])
      expect(readFileSync(join(home, `out/seed=${seed}.out`), 'utf8')).toBe(
        await machine.run(`./divide ${millions} ${seed}`),
      )
    await waitForCondition('an empty queue', succeeds(isEmpty))
    const logs = readdirSync(home).filter((name) => /^slurm-|\.err$/.test(name))
    const log = logs.map((name) => readFileSync(join(home, name), 'utf8')).join('')
    expect(log).toMatch(/^lending 1 CPU and 1792 MiB/m)
    expect(log).toContain('in a sandbox of the operating system')
    expect(log).toMatch(/^stopping after .*: no task for/m)
    const { volunteers } = await researcher.volunteers()
    expect(volunteers.map(({ siteNodes }) => siteNodes).sort()).toEqual([0, undefined])
    for (const { taskTimeMs } of volunteers) expect(taskTimeMs).toBeGreaterThan(7000)
    expect(await machine.run('find /tmp -maxdepth 1 -name "askee-??????"')).toBe('')
  },
)
