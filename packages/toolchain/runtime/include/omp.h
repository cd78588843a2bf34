/* OpenMP with one thread: `askee cc` ignores the pragmas. */
#pragma once
#include <time.h>

typedef int omp_lock_t;
typedef int omp_nest_lock_t;
typedef enum { omp_sched_static = 1, omp_sched_dynamic, omp_sched_guided, omp_sched_auto } omp_sched_t;
typedef enum { omp_proc_bind_false, omp_proc_bind_true, omp_proc_bind_master, omp_proc_bind_close, omp_proc_bind_spread } omp_proc_bind_t;

static __inline int omp_get_num_threads(void) { return 1; }
static __inline int omp_get_max_threads(void) { return 1; }
static __inline int omp_get_num_procs(void) { return 1; }
static __inline int omp_get_thread_limit(void) { return 1; }
static __inline int omp_get_max_active_levels(void) { return 1; }
static __inline int omp_get_num_teams(void) { return 1; }
static __inline int omp_is_initial_device(void) { return 1; }
static __inline int omp_get_thread_num(void) { return 0; }
static __inline int omp_in_parallel(void) { return 0; }
static __inline int omp_in_final(void) { return 0; }
static __inline int omp_get_dynamic(void) { return 0; }
static __inline int omp_get_nested(void) { return 0; }
static __inline int omp_get_level(void) { return 0; }
static __inline int omp_get_active_level(void) { return 0; }
static __inline int omp_get_cancellation(void) { return 0; }
static __inline int omp_get_max_task_priority(void) { return 0; }
static __inline int omp_get_num_places(void) { return 0; }
static __inline int omp_get_num_devices(void) { return 0; }
static __inline int omp_get_default_device(void) { return 0; }
static __inline int omp_get_team_num(void) { return 0; }
static __inline int omp_get_team_size(int level) { return 1; }
static __inline int omp_get_ancestor_thread_num(int level) { return 0; }
static __inline omp_proc_bind_t omp_get_proc_bind(void) { return omp_proc_bind_false; }
static __inline double omp_get_wtime(void) { return (double)clock() / CLOCKS_PER_SEC; }
static __inline double omp_get_wtick(void) { return 1e-6; }
static __inline void omp_get_schedule(omp_sched_t *kind, int *chunk) { *kind = omp_sched_static, *chunk = 0; }
static __inline void omp_set_schedule(omp_sched_t kind, int chunk) {}
static __inline void omp_set_num_threads(int count) {}
static __inline void omp_set_dynamic(int enabled) {}
static __inline void omp_set_nested(int enabled) {}
static __inline void omp_set_max_active_levels(int levels) {}
static __inline void omp_init_lock(omp_lock_t *lock) {}
static __inline void omp_destroy_lock(omp_lock_t *lock) {}
static __inline void omp_set_lock(omp_lock_t *lock) {}
static __inline void omp_unset_lock(omp_lock_t *lock) {}
static __inline int omp_test_lock(omp_lock_t *lock) { return 1; }
static __inline void omp_init_nest_lock(omp_nest_lock_t *lock) { *lock = 0; }
static __inline void omp_destroy_nest_lock(omp_nest_lock_t *lock) {}
static __inline void omp_set_nest_lock(omp_nest_lock_t *lock) { ++*lock; }
static __inline void omp_unset_nest_lock(omp_nest_lock_t *lock) { --*lock; }
static __inline int omp_test_nest_lock(omp_nest_lock_t *lock) { return ++*lock; }
