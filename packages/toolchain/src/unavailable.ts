/**
 * The functions that the C headers declare, but that a task does not have. A program gets a failing definition of only those
 * that it calls, so that their names collide with none of its own. `runtime/unsupported.c` has those that configure tests find.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { resolveCompilerFlags } from './libraries.ts'
import { runSetupCommand, type ZigInstallation } from './zig.ts'

/**
 * The functions by the value that reports their failure. After each name is its number of parameters, in which `...` counts as
 * one. A function with a 64-bit parameter has a letter for each instead: `I` for 64 bits, and `i` for 32.
 */
const FUNCTIONS_BY_RESULT = {
  '-1': `
    _Fork/0 __wasi_thread_spawn/1 __wasilibc_openat_nomode/3 _flush_cache/3 acct/1 addmntent/2 adjtime/2 adjtimex/1
    aio_cancel/2 aio_error/1 aio_fsync/2 aio_read/1 aio_return/1 aio_suspend/3 aio_write/1 brk/1 cachectl/3
    cacheflush/3 chroot/1 clock_adjtime/2 clock_settime/2 clone/5 copy_file_range/6 daemon/2 endmntent/1
    epoll_create/1 epoll_create1/1 epoll_ctl/4 epoll_pwait/5 epoll_wait/4 eventfd/2 eventfd_read/2 eventfd_write/iI
    execle/3 execvpe/3 fanotify_init/2 fanotify_mark/iiIii fchdir/1 fexecve/3 fgetxattr/4 flistxattr/3 forkpty/4
    fremovexattr/2 fsetxattr/5 fstatfs/2 getcontext/1 getdents/3 getgrouplist/4 getifaddrs/1 getitimer/2 getpgid/1
    getpgrp/0 getsid/1 gettid/0 getxattr/4 grantpt/1 initgroups/2 inotify_add_watch/3 inotify_init/0 inotify_init1/1
    inotify_rm_watch/2 ioperm/3 iopl/1 isastream/1 killpg/2 klogctl/3 lckpwdf/0 lgetxattr/4 lio_listio/4 listxattr/3
    llistxattr/3 login_tty/1 lremovexattr/2 lsetxattr/5 membarrier/2 memfd_create/2 mincore/3 mkfifoat/3 mknod/iiI
    mknodat/iiiI mount/5 mprotect/3 mq_close/1 mq_getattr/2 mq_notify/2 mq_open/3 mq_receive/4 mq_send/4
    mq_setattr/3 mq_timedreceive/5 mq_timedsend/5 mq_unlink/1 mremap/5 msgctl/3 msgget/2 msgrcv/5 msgsnd/4 openpty/5
    pause/0 personality/1 pipe2/2 posix_openpt/1 prctl/2 prlimit/4 process_vm_readv/6 process_vm_writev/6 ptrace/2
    putgrent/2 putpwent/2 putspent/2 quotactl/4 reboot/1 recvmmsg/5 remap_file_pages/5 removexattr/2 res_init/0
    res_mkquery/9 res_query/5 res_querydomain/6 res_search/5 res_send/4 sched_get_priority_max/1
    sched_get_priority_min/1 sched_getparam/2 sched_getscheduler/1 sched_rr_get_interval/2 sched_setaffinity/3
    sched_setparam/2 sched_setscheduler/3 sem_close/1 sem_unlink/1 semctl/4 semget/3 semop/3 semtimedop/4 sendfile/4
    sendmmsg/4 setcontext/1 setdomainname/2 setegid/1 seteuid/1 setfsgid/1 setfsuid/1 setgid/1 setgroups/2
    sethostname/2 setns/2 setpgid/2 setpgrp/0 setregid/2 setresgid/3 setresuid/3 setreuid/2 setsid/0 settimeofday/2
    setuid/1 setxattr/5 shmat/3 shmctl/3 shmdt/1 shmget/3 sigaltstack/2 sigandset/3 sighold/1 sigignore/1
    siginterrupt/2 sigisemptyset/1 sigismember/2 signalfd/3 sigorset/3 sigpause/1 sigpending/1 sigqueue/3 sigrelse/1
    sigset/2 sigsuspend/1 sigtimedwait/3 sigwaitinfo/2 statfs/2 stime/1 swapcontext/2 swapoff/1 swapon/2 syscall/2
    sysinfo/1 tcdrain/1 tcflow/2 tcflush/2 tcgetattr/2 tcgetpgrp/1 tcgetsid/1 tcgetwinsize/2 tcsendbreak/2
    tcsetattr/3 tcsetpgrp/2 tcsetwinsize/2 timer_create/3 timer_delete/1 timer_getoverrun/1 timer_gettime/2
    timer_settime/4 timerfd_create/2 timerfd_gettime/2 timerfd_settime/4 ulckpwdf/0 ulimit/2 umount/1 umount2/2
    unlockpt/1 unshare/1 utmpname/1 utmpxname/1 vhangup/0 wait3/3 wait4/4 waitid/4 wordexp/3`,
  NULL: `
    ctermid/1 cuserid/1 dl_iterate_phdr/2 fgetgrent/1 fgetpwent/1 fgetspent/1 getauxval/1 getgrent/0 gethostbyaddr/3
    gethostbyname2/2 gethostent/0 getmntent/1 getmntent_r/4 getnetbyaddr/2 getnetbyname/1 getnetent/0 getpass/1
    getprotobyname/1 getprotobynumber/1 getprotoent/0 getpwent/0 getservbyname/2 getservbyport/2 getservent/0
    getspent/0 getspnam/1 getusershell/0 getutent/0 getutid/1 getutline/1 getutxent/0 getutxid/1 getutxline/1
    hasmntopt/2 if_indextoname/2 if_nameindex/0 if_nametoindex/1 ptsname/1 pututline/1 pututxline/1 sem_open/3
    setmntent/2 sgetspent/1 ualarm/2`,
  ENOSYS: `
    clock_getcpuclockid/2 gethostbyaddr_r/8 gethostbyname2_r/7 gethostbyname_r/6 getlogin_r/2 getservbyname_r/6
    getservbyport_r/6 getspnam_r/5 posix_spawn_file_actions_addchdir_np/2 posix_spawn_file_actions_addclose/2
    posix_spawn_file_actions_adddup2/3 posix_spawn_file_actions_addfchdir_np/2 posix_spawn_file_actions_addopen/5
    posix_spawn_file_actions_destroy/1 posix_spawn_file_actions_init/1 posix_spawnattr_destroy/1
    posix_spawnattr_getflags/2 posix_spawnattr_getpgroup/2 posix_spawnattr_getschedparam/2
    posix_spawnattr_getschedpolicy/2 posix_spawnattr_getsigdefault/2 posix_spawnattr_getsigmask/2
    posix_spawnattr_init/1 posix_spawnattr_setflags/2 posix_spawnattr_setpgroup/2 posix_spawnattr_setschedparam/2
    posix_spawnattr_setschedpolicy/2 posix_spawnattr_setsigdefault/2 posix_spawnattr_setsigmask/2
    pthread_attr_getguardsize/2 pthread_attr_getinheritsched/2 pthread_attr_getschedparam/2
    pthread_attr_getschedpolicy/2 pthread_attr_getscope/2 pthread_attr_getstack/3 pthread_attr_setguardsize/2
    pthread_attr_setinheritsched/2 pthread_attr_setschedparam/2 pthread_attr_setschedpolicy/2
    pthread_attr_setstack/3 pthread_barrierattr_getpshared/2 pthread_barrierattr_setpshared/2 pthread_cancel/1
    pthread_condattr_getclock/2 pthread_condattr_getpshared/2 pthread_condattr_setpshared/2 pthread_getaffinity_np/3
    pthread_getattr_default_np/1 pthread_getattr_np/2 pthread_getcpuclockid/2 pthread_getname_np/3
    pthread_getschedparam/3 pthread_kill/2 pthread_mutex_consistent/1 pthread_mutex_getprioceiling/2
    pthread_mutex_setprioceiling/3 pthread_mutexattr_getprioceiling/2 pthread_mutexattr_getprotocol/2
    pthread_mutexattr_getpshared/2 pthread_mutexattr_getrobust/2 pthread_mutexattr_setprioceiling/2
    pthread_mutexattr_setprotocol/2 pthread_mutexattr_setpshared/2 pthread_mutexattr_setrobust/2
    pthread_rwlockattr_getpshared/2 pthread_rwlockattr_setpshared/2 pthread_setaffinity_np/3
    pthread_setattr_default_np/1 pthread_setschedparam/3 pthread_setschedprio/2 pthread_timedjoin_np/3
    pthread_tryjoin_np/2 ptsname_r/3 sigwait/2`,
  EAI_FAIL: 'getnameinfo/7',
  void: `
    endgrent/0 endhostent/0 endnetent/0 endprotoent/0 endpwent/0 endservent/0 endspent/0 endusershell/0 endutent/0
    endutxent/0 freeifaddrs/1 if_freenameindex/1 makecontext/4 psiginfo/2 setgrent/0 sethostent/1 setnetent/1
    setprotoent/1 setpwent/0 setservent/1 setspent/0 setusershell/0 setutent/0 setutxent/0 updwtmp/2 updwtmpx/2
    wordfree/1`,
}

const DEFINITIONS = new Map(
  Object.entries(FUNCTIONS_BY_RESULT).flatMap(([result, list]) =>
    Array.from(list.matchAll(/(\w+)\/(\w+)/g), ([, name = '', types = '']) => [
      name,
      define(name, types, result),
    ]),
  ),
)

function define(name: string, types: string, result: string): string {
  const letters = /\d/.test(types) ? 'i'.repeat(Number(types)) : types
  const parameters = [...letters].map((letter) => (letter === 'I' ? 'long long' : 'int')).join()
  if (result === 'void') return `void ${name}(${parameters}) { errno = ENOSYS; }`
  return `int ${name}(${parameters}) { errno = ENOSYS; return ${result}; }`
}

export function isUnavailableFunction(name: string): boolean {
  return DEFINITIONS.has(name)
}

/** Compiles failing definitions of the named functions in `scratch`, and returns the path of their object file. */
export async function compileUnavailableFunctions(
  zig: ZigInstallation,
  names: readonly string[],
  scratch: string,
): Promise<string> {
  const stem = `unavailable-${names[0]}`
  // The headers that define these constants have declarations that would conflict.
  const preamble = ['#include <__errno.h>', '#define ENOSYS 52', '#define NULL 0', '#define EAI_FAIL -4']
  await writeFile(
    join(scratch, `${stem}.c`),
    [...preamble, ...names.map((name) => DEFINITIONS.get(name))].join('\n'),
  )
  const flags = [...(await resolveCompilerFlags(zig, false)), '-O2', '-std=gnu23', '-fno-builtin', '-w']
  await runSetupCommand(zig.command, ['clang', ...flags, '-c', `${stem}.c`], scratch)
  return join(scratch, `${stem}.o`)
}
