/** The keywords of the pages for researchers. `index.ts` explains the format. */
export const FOR_RESEARCHERS = {
  'researchers/tutorial': {
    '': `getting started, first steps, quick start, beginner, example, walkthrough, how do I begin, first
      job`,
  },
  'researchers/inviting': {
    '': `recruit, find or get volunteers, more people, advertise, where do volunteers come from, invite, share
      a link, public pool, make or create an invite link, too few volunteers, how do people join my project,
      get others to help me, start a project, ask students or family, get more computers, find volunteers, add
      volunteers, add people to my project`,
    anywhere: 'over the internet, remote, worldwide, the public, poster, flyer, QR code, social media',
    'own-network': 'same wifi, office, create an invitation',
    'asks-for': 'terms, how long is it valid, request more memory, time or cores',
    'own-website': 'embed, homepage, landing page',
  },
  'researchers/volunteers': {
    'read-my-data': `confidential, sensitive, secret, private, unpublished, see, copy or steal my code or
      inputs, hide, encrypt, protect, leak, intellectual property, is my research data safe, who can see my
      data or results, keep it secret from volunteers`,
    gdpr: `patient, medical, clinical or genomic data, human subjects, ethics approval, data protection,
      privacy law, legal, HIPAA`,
    'take-part': `restrict access, only people I know or trust, strangers, allowlist, require approval,
      members only, somebody I do not know joined, unknown people, control who can join`,
    'private-invitations': 'secret link, only my group, limit how many can join, closed',
    'who-is-helping': `list volunteers, how many are online, connected or active, who joined, how many
      volunteers do I have, who is working for me`,
    'remove-a': `kick out, ban, block, unblock, exclude, get rid of a bad or misbehaving volunteer, stop
      sending work to somebody, accept, rename, throw somebody out of my project, revoke access, delete a
      volunteer, ban a volunteer, ban a user, block a computer`,
    'may-not-work': 'volunteer gets no tasks, idle, not working, status, pending',
    'compute-too': 'use my own laptop or desktop as a worker, run tasks myself, local cores as well',
    news: 'message, contact, email, inform or update my volunteers, announcement, say thanks, motivate',
    publication: 'acknowledge contributors in my paper, acknowledgments, list of names',
    withdraw: `link leaked or shared by mistake, disable, cancel, delete or revoke an invitation, no new
      people`,
    'end-a-project': 'study is finished or over, close, shut down, wind up, delete the project',
    'new-purpose': 'change the description or terms, different study, second project',
    'your-domain': 'verified name, prove that it is us, DNS',
    'store-about': 'what data do we keep on volunteers, retention',
  },
  'researchers/programs': {
    '': `what kind of software can run, existing binary, exe, Docker image, WebAssembly, can I run my own
      program, will my code work`,
    languages: `supported programming language, R, Julia, MATLAB, Java, Rust, Go, Perl, shell, bash script,
      can I run R, does it work with my language`,
    'can-use': `internet access, download from the web, call an API, sockets, graphics card, CUDA, subprocess,
      read and write files, tasks communicate or talk to each other, restrictions, can tasks use the internet,
      can I use a GPU`,
    random: 'seed, same numbers in every task, Monte Carlo, date, deterministic',
    'memory-limits': `out of memory, more RAM, timeout, killed, exceeded, raise or increase the limit,
      maximum, my code needs more memory, 8 or 16 GB, task takes too long, how much RAM can a task use, task
      timed out, task ran out of memory, time limit exceeded`,
    'long-tasks': `runs for hours or days, very long simulation, checkpoint, maximum duration, volunteer goes
      offline or drops out halfway`,
    stack: 'recursion too deep',
    'can-differ': `different numbers than on my computer, do not match, floating point, rounding, precision,
      last digits`,
  },
  'researchers/compiling': {
    '': 'build my code, port, convert to WebAssembly, wasm, compile error, build fails, does not compile',
    'compile-a-c': 'gcc, clang, cpp, source code',
    cmake: 'Makefile, configure, autotools, existing project',
    libraries: `link, linker error, undefined symbol or reference, missing header, BLAS, LAPACK, Boost, zlib,
      dependencies`,
    threads: 'multithreading, multiple cores, parallel, pthreads, MPI, more than one core for each task',
    'compile-fortran': 'gfortran, f90, legacy code',
  },
  'researchers/python': {
    '': 'Jupyter notebook, use from Python',
    'many-inputs': 'parallelize a for loop, map over a list, distribute, in parallel',
    'run-a-script': 'py file, my own modules',
    packages: `libraries, pip install, dependencies, requirements, import error, module not found, available,
      supported, conda, can I use NumPy, pandas or SciPy, does my library work, package missing on the
      volunteers, install extra Python libraries, add a package`,
    'large-data': 'big array, DataFrame, dataset, read a file',
    'one-by-one': 'exception, traceback, as they arrive, partial results',
    joblib: 'multiprocessing, concurrent futures, drop-in replacement',
    'wrong-result': 'integer overflow, int32, results differ from my own Python, pitfalls',
    'can-return': 'pickle error, serialize, objects, plots',
  },
  'researchers/machine-learning': {
    '': 'AI, train a model, scikit-learn, sklearn',
    pytorch: 'deep learning, neural network, TensorFlow, Keras, CUDA, LLM',
    'parameter-search': 'hyperparameter tuning, cross-validation, GridSearchCV, Optuna',
  },
  'researchers/jobs': {
    '': `submit or send work, start a job, run my program, how do I run a job, send my program to volunteers,
      distribute my computation`,
    'many-files': 'every file in a folder or directory, batch process, thousands of inputs, glob, wildcard',
    'before-you-send': `test locally first, dry run, debug, on my own computer, without volunteers, estimate
      the time or cost before running`,
    'lacks-a-file': 'file not found, no such file, missing input, cannot open',
    'results-are': `find my output, output files, saved, stdout, collect, combine or merge into one CSV, where
      did my results go, how do I get my results, download, output folder is empty, printed output, print
      statements, logs of a task`,
    'another-program': 'open in Excel, R or pandas, load the results',
    'task-failed': `program crashes, error message, stderr, exit code, some tasks fail, why, debug, see what
      went wrong with a task, some results are missing, segfault, my job failed, tasks keep failing, program
      does not work on volunteers`,
    resume: `rerun, retry the failed ones, continue after an interruption, Ctrl-C, restart, pick up, add more
      inputs, skip finished, I changed my code or input, does it recompute everything, run again`,
    later: 'download, retrieve or get the results afterwards, old job, closed the terminal',
    sweep: `grid, all combinations, range of values, vary, different arguments or settings, many seeds, repeat
      many times`,
    'from-a-table': `CSV, spreadsheet, Excel, list of parameters, one row each, different arguments for each
      task`,
    'large-files': `big dataset, same input for all, common reference, database, upload once, size, my program
      needs a config file or extra files, send data to volunteers, upload my data`,
    placeholders: 'task number or index, file name, env',
    'edited-or-deleted': 'accidentally removed or overwrote output, get it back',
    snakemake: 'pipeline, workflow, Nextflow, steps, chain jobs, depends on',
    typescript: 'JavaScript, Node, library, SDK',
  },
  'researchers/queue': {
    'how-far': `progress, status, how long will it take, time left, remaining, ETA, when finished or done,
      percent, list my jobs, monitor, check on my job, is it done yet, is my job running, how long will this
      take, job status, when will my job finish`,
    stuck: `hangs, not moving, no progress, nothing happens, stays at 0, never starts or finishes, pending,
      waiting forever, last tasks, nobody picks it up, nobody is running my tasks, job does not start, not
      progressing, queued, frozen`,
    cancel: `stop, abort, kill or delete a job, started by mistake, hold, urgent, run first, order, priority,
      two or several jobs at once, queue order, stop my job`,
    'stay-on': `close my laptop, turn off, shut down, sleep, go offline, go home, log out, overnight, while
      the job runs, keep running, will my job continue without me, holiday, weekend, disconnect, lose the
      connection`,
    deadline: 'finish by a date, time limit for the whole job',
    notified: 'email, alert or message me when done, finished or complete, Slack',
    'disk-is-full': `delete old jobs, clean up, free space, results take too much storage, finished jobs use
      too much disk`,
    transfers: 'upload or download takes long, sending data, bandwidth',
    'job-slow': 'took so long, slower than expected, bottleneck, stragglers, job is slow, job takes too long',
    'one-task': 'history of a task, which volunteer ran it, trace, who computed this result',
    'run-a-job-in': 'without the command line or terminal, GUI, graphical, click',
    picture: 'colors, squares, meaning',
  },
  'researchers/trust': {
    '': `can I trust the results, wrong answers, correct, reliable, cheaters, cheating, fake, junk or bad
      results, lying, dishonest or malicious volunteers, strangers, validation, catch, detect, how do I know
      that volunteers are honest, make up or fabricate results, send garbage, tamper, sabotage, are the
      results right, valid or accurate, wrong results, bad results, fake results, how are results checked or
      verified, somebody cheats`,
    'is-accepted': `volunteers disagree, different answers, mismatch, vote, majority, checked, compared, two
      volunteers gave different outputs, conflict`,
    'how-many-computers': `redundancy, replication, replicas, copies, quorum, why does each task run twice or
      several times`,
    'only-one': 'single computer or helper, just one person, waits for a second',
    twice: `skip, disable or turn off verification or double checking, less redundancy, duplicate work,
      wasteful, run only once`,
    'how-sure': 'confidence, probability, error rate, guarantee, chance of a wrong result',
    together: 'collusion, collude, conspire, many fake identities, Sybil',
  },
  'researchers/reputation': {
    '': 'cheaters, caught cheating, unreliable volunteers, punish, what happens to a liar',
    'how-to-end-it': 'unban, lift, release, forgive, volunteer was blocked automatically',
  },
  'researchers/checkers': {
    '': 'custom validation, validator, own verification function',
  },
  'researchers/records': {
    '': `reproducible, reproduce, reviewers, journal, paper, provenance, share my results, supplementary
      material, open science, give a reviewer everything to rerun or repeat my analysis, prove my results,
      share results with other scientists, publish my results, reproduce my results`,
    'save-a': 'export or archive a job',
    deposit: 'DOI, upload to a repository, Figshare',
    'read-a': 'methods section',
    'check-a': "verify, reproduce or replay somebody's published results, reviewer",
  },
  'researchers/speed': {
    '': 'performance, how fast, benchmark, worth it, speedup',
    'do-i-need': `enough computers, how much computing power, speedup, equivalent, how much faster will it be,
      how long will my job take`,
    'job-faster': `speed up, too slow, takes too long, optimize, quicker, throughput, ideal task length or
      size, how to split the work, chunks`,
    'slower-is-a-task': 'overhead, compared with native, WebAssembly performance',
    'first-python': 'takes minutes to start, startup delay, warm-up',
    'another-tool': `compare, comparison, versus, difference, alternative, BOINC, cluster, cloud, AWS,
      suitable, good fit for my problem, why use Askee, what is it good for, use cases, rendering, video
      encoding`,
    cite: `citation, BibTeX, reference in my paper, price, free, license, commercial use, is it open source,
      do I pay the volunteers`,
    dsl: 'slow or bad internet connection, unstable',
    interruption: 'progress lost, crash, outage, volunteer drops out',
  },
}
