/** Starts the line of standard error with which {@link PYTHON_GUARD} stops a script. */
export const GUARD_PREFIX = 'askee-guard: '

/**
 * Python code that protects a process. It passes itself on to the workers of pools: forked ones inherit the hook, and spawned ones
 * run it when they unpickle their first message. A worker also ends the script, whose pool would otherwise wait for it.
 */
const PROTECT = String.raw`
import _signal, importlib, os, sys
changes = "open os.mkdir os.remove os.rename os.rmdir os.truncate shutil.rmtree sqlite3.connect".split()
pools = ("multiprocessing.", "joblib.externals.loky.")
class Protection:
    def __reduce__(self):
        return exec, (source, dict(source=source, scratch=scratch, main=main))
def protect_workers(package):
    spawn = importlib.import_module(package + ".spawn")
    prepare = spawn.get_preparation_data
    if prepare.__globals__ is not globals():
        spawn.get_preparation_data = lambda *args, **options: {**prepare(*args, **options), "askee": Protection()}
def stop(reason):
    os.write(2, os.fsencode("\n${GUARD_PREFIX}the script %s\n" % reason))
    if os.getpid() != main:
        os.kill(main, getattr(_signal, "SIGUSR1", 1))
    os._exit(1)
def is_from_pool(frame):
    if ("%s." % frame.f_globals.get("__package__")).startswith(pools):
        return True
    while frame and frame.f_code.co_name != "load_temporary_memmap":
        frame = frame.f_back
    return frame is not None
def check(event, args):
    if event == "import" and args[0].startswith(pools) and ".popen_" in args[0]:
        protect_workers(args[0].rpartition(".")[0])
    if event == "pickle.find_class" and not is_from_pool(sys._getframe(1)):
        stop("loads a pickle, which is safe only in the sandbox")
    if event not in changes or (event == "open" and not args[2] & (os.O_WRONLY | os.O_RDWR)):
        return
    for given in args[: 2 if event == "os.rename" else 1]:
        if isinstance(given, int) or given in (os.devnull, "/dev/stdout", "/dev/stderr"):
            continue
        path = os.path.realpath(os.fsdecode(given))
        is_shared_memory = path.startswith("/dev/shm/pym-")
        if not path.startswith(scratch) and not is_shared_memory and not (event == "os.mkdir" and os.path.isdir(path)):
            stop("changes %s, outside of its folder" % path)
sys.addaudithook(check)
`

/**
 * The code for `python -c CODE SCRIPT ARGS`. It runs the script, but stops it before it changes a file outside the temporary
 * folder: an absolute path is private in a task, but is a file of the user's here. This prevents accidents, not attacks.
 * It also stops the script before a pickle can run code, because a volunteer of an earlier job may have made it.
 */
export const PYTHON_GUARD = `
def guard():
    import os, sys
    source = ${JSON.stringify(PROTECT)}
    os.environ["MPLCONFIGDIR"] = os.environ["JOBLIB_TEMP_FOLDER"] = os.environ["TMPDIR"]
    os.environ.setdefault("LOKY_MAX_CPU_COUNT", "2")
    exec(source, dict(source=source, scratch=os.path.realpath("..") + os.sep, main=os.getpid()))
    del sys.argv[0], globals()["guard"]
    script = globals()["__file__"] = os.path.abspath(sys.argv[0])
    if sys.path[0] == "":
        sys.path[0] = os.path.dirname(script)
    with open(script, "rb") as file:
        return compile(file.read(), script, "exec")
exec(guard())
`
