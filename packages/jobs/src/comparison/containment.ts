/**
 * Confines a native Python with the operating system's sandbox: bubblewrap on Linux, and Seatbelt on macOS. The process has no
 * network, reads only Python and the sent files, and writes only to its own folder.
 */
import { execFile } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { copyFile, mkdir, symlink, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { z } from 'zod'
import { findNativeProgram } from '../program/native-program.ts'
import { createProgramError, parseAnswer } from '../python/shipping.ts'

/** The libraries and their data. A user's files are elsewhere. */
const SYSTEM_PATHS = [
  ...['/bin', '/lib', '/lib64', '/usr/bin', '/usr/lib', '/usr/lib64', '/usr/local/lib', '/usr/share'],
  ...['/etc/alternatives', '/etc/fonts', '/etc/ld.so.cache', '/etc/localtime', '/etc/matplotlibrc'],
  ...['/gnu/store', '/nix/store', '/home/linuxbrew/.linuxbrew', '/opt/homebrew', '/usr/local/Cellar'],
  ...['/System/Library', '/System/Volumes/Preboot/Cryptexes', '/private/var/db/timezone'],
]
const TEMPORARY_FOLDERS = ['/tmp', '/dev/shm']
/** A folder of `sys.path` without installed packages, such as that of an editable project, is the user's own. */
const DESCRIBE_PYTHON = `import sys
sys.path[:] = filter(None, sys.path)
import glob, json, os, site
sys.path += sys.argv[1:]
prefixes = sys.base_prefix, sys.base_exec_prefix
paths = [os.path.join(prefix, name) for prefix in prefixes for name in ("lib", "lib64", "Python", "Resources")]
paths += [os.path.join(sys.prefix, "pyvenv.cfg"), *site.getsitepackages(), site.getusersitepackages()]
paths += [path for path in sys.path if glob.glob(os.path.join(glob.escape(path), "*.dist-info"))]
paths += filter(os.path.isabs, os.environ.get("LD_LIBRARY_PATH", "").split(os.pathsep))
names = "LANG", "LC_", "LD_LIBRARY_PATH", "PYTHONHOME", "TZ"
env = {name: value for name, value in os.environ.items() if name.startswith(names)}
env.update(PYTHONUSERBASE=site.getuserbase(), PATH="/usr/bin:/bin")
print(json.dumps({"executables": [sys.executable, sys._base_executable], "paths": paths, "env": env}))`

const path = z.string().startsWith('/').max(4096)
const descriptionSchema = z.object({
  executables: z.tuple([path, path]),
  paths: z.array(path).max(1000),
  env: z.record(z.string(), z.string()),
})
type Description = z.infer<typeof descriptionSchema>

/** What one run may use besides Python. */
export interface View {
  /** A folder for the sandbox's own files, which the process cannot change. */
  readonly scratch: string
  readonly writable: string
  /** Files that the process reads in place. */
  readonly originals: readonly string[]
  /** For each sent file that the process also finds at its local path, the file with its content. */
  readonly mirrored: ReadonlyMap<string, string>
}

export class Containment {
  /** The interpreter itself, without a launcher such as pyenv's. */
  readonly executable: string
  /** The variables that Python needs. The process gets none of the user's other ones. */
  readonly env: Readonly<Record<string, string>>
  readonly #tool: string
  readonly #executables: readonly string[]
  readonly #readable: readonly string[]

  private constructor(tool: string, { executables, paths, env }: Description, project: string) {
    this.executable = executables[0]
    this.env = env
    this.#tool = tool
    this.#executables = executables
    const own = [homedir(), project].filter(existsSync).map((one) => realpathSync(one))
    const found = [...SYSTEM_PATHS, ...paths]
      .filter(existsSync)
      .filter((one) => !own.some((folder) => isWithin(folder, realpathSync(one))))
    const real = [...found, ...executables].map((one) => realpathSync(one))
    const all = [...new Set([...found, ...real])]
    this.#readable = all.filter((one) => !all.some((other) => other !== one && isWithin(one, other)))
  }

  /**
   * @param project the job's folder, which stays hidden even if it has packages
   * @throws Error with the reason why this system cannot contain that Python
   */
  static async find(python: string, project: string, signal: AbortSignal): Promise<Containment> {
    if (process.platform === 'win32') throw new Error('Askee has no containment for Python on Windows')
    const tool = findNativeProgram(process.platform === 'darwin' ? '/usr/bin/sandbox-exec' : 'bwrap', [])
    if (tool === undefined) throw new Error('the package bubblewrap is not installed')
    // This Python is not contained, so it must import nothing from the user's folders.
    const { PYTHONPATH = '', ...env } = process.env
    const folders = PYTHONPATH.split(delimiter).map((folder) => resolve(project, folder))
    const running = promisify(execFile)(python, ['-B', '-c', DESCRIBE_PYTHON, ...folders], { env, signal })
    running.child.stdin?.end()
    const { stdout, stderr } = await running.catch((error) => error as { stdout?: string; stderr?: string })
    const { data } = descriptionSchema.safeParse(parseAnswer(stdout ?? ''))
    if (data === undefined) throw new Error(`${python} failed: ${createProgramError(stderr).message}`)
    return new Containment(tool, data, project)
  }

  /** Returns the words that go before the command. */
  async prepare(view: View): Promise<[string, ...string[]]> {
    const words = process.platform === 'darwin' ? this.#prepareSeatbelt(view) : this.#prepareBubblewrap(view)
    return [this.#tool, ...(await words)]
  }

  async #prepareBubblewrap({ scratch, writable, originals, mirrored }: View): Promise<string[]> {
    const root = join(scratch, 'root')
    const readable = [...this.#readable, ...originals.filter((file) => !this.#isReadable(file))]
    const interpreters = this.#executables.map((one) => [one, realpathSync(one)] as const)
    for (const [local, content] of new Map([...mirrored, ...interpreters])) {
      if (this.#isReadable(local)) continue
      await mkdir(dirname(join(root, local)), { recursive: true })
      await (content === local ? copyFile : symlink)(content, join(root, local))
    }
    await Promise.all(
      ['/etc', ...TEMPORARY_FOLDERS].map((name) => mkdir(join(root, name), { recursive: true })),
    )
    await writeFile(join(root, 'etc/passwd'), `user:x:${process.getuid?.()}:${process.getgid?.()}::/tmp:\n`)
    return [
      ...['--unshare-all', '--die-with-parent', '--cap-drop', 'ALL', '--bind', root, '/'],
      ...['--dev', '/dev', '--proc', '/proc'],
      ...TEMPORARY_FOLDERS.flatMap((one) => ['--bind', join(root, one), one]),
      ...readable.flatMap((one) => ['--ro-bind', one, one]),
      ...['--bind', writable, writable, '--remount-ro', '/proc', '--remount-ro', '/', '--'],
    ]
  }

  async #prepareSeatbelt({ scratch, writable, originals, mirrored }: View): Promise<string[]> {
    const list = (filter: string, paths: Iterable<string>): string =>
      Array.from(new Set(paths), (one) => `(${filter} ${JSON.stringify(one)})`).join(' ')
    const files = [...originals, ...mirrored.keys()].map((one) => realpathSync(one))
    // An import lists the folder of its package, and the one above.
    const folders = files.flatMap((one) => [dirname(one), dirname(dirname(one))])
    const devices = ['/dev/null', '/dev/random', '/dev/urandom', '/dev/zero']
    const profile = `(version 1) (deny default)
(allow process-exec process-fork sysctl-read file-read-metadata ipc-posix-sem ipc-posix-shm)
(allow signal process-info* (target same-sandbox))
(allow file-read* file-map-executable ${list('subpath', this.#readable)} ${list('literal', ['/', ...files, ...folders])})
(allow file-read* file-write* ${list('subpath', [writable, '/dev/fd'])} ${list('literal', devices)})`
    await writeFile(join(scratch, 'profile.sb'), profile)
    return ['-f', join(scratch, 'profile.sb')]
  }

  #isReadable(path: string): boolean {
    return this.#readable.some((folder) => isWithin(path, folder))
  }
}

function isWithin(path: string, folder: string): boolean {
  return join(path, '/').startsWith(join(folder, '/'))
}
