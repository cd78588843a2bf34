/** Starts the line of standard error with which {@link PYTHON_GUARD} stops a script. */
export const GUARD_PREFIX = 'askee-guard: '

/**
 * The code for `python -c CODE SCRIPT ARGS`. It runs the script, but stops it before it changes a file outside the temporary
 * folder: an absolute path is private in a task, but is a file of the user's here. This prevents accidents, not attacks.
 * It also stops the script before a pickle can run code, because a volunteer of an earlier job may have made it.
 */
export const PYTHON_GUARD = String.raw`
def guard():
    import os, sys
    scratch = os.path.realpath("..") + os.sep
    changes = "open os.mkdir os.remove os.rename os.rmdir os.truncate shutil.rmtree sqlite3.connect".split()
    def stop(reason):
        os.write(2, os.fsencode("\n${GUARD_PREFIX}the script %s\n" % reason))
        os._exit(1)
    def check(event, args):
        if event == "pickle.find_class":
            stop("loads a pickle, which is safe only in the sandbox")
        if event not in changes or (event == "open" and not args[2] & (os.O_WRONLY | os.O_RDWR)):
            return
        for given in args[: 2 if event == "os.rename" else 1]:
            if isinstance(given, int) or given in (os.devnull, "/dev/stdout", "/dev/stderr"):
                continue
            path = os.path.realpath(os.fsdecode(given))
            if not path.startswith(scratch) and not (event == "os.mkdir" and os.path.isdir(path)):
                stop("changes %s, outside of its folder" % path)
    os.environ["JOBLIB_MULTIPROCESSING"] = "0"
    os.environ["MPLCONFIGDIR"] = os.environ["TMPDIR"]
    sys.addaudithook(check)
    del sys.argv[0], globals()["guard"]
    script = globals()["__file__"] = os.path.abspath(sys.argv[0])
    if sys.path[0] == "":
        sys.path[0] = os.path.dirname(script)
    with open(script, "rb") as file:
        return compile(file.read(), script, "exec")
exec(guard())
`
