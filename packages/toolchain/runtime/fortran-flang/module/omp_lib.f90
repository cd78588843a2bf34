! OpenMP with one thread: `askee fc` ignores the directives. runtime/support.c defines these procedures.
module omp_lib
  integer(4), external :: omp_get_thread_num, omp_get_num_threads, omp_get_max_threads, omp_get_num_procs
  logical(4), external :: omp_in_parallel
  real(8), external :: omp_get_wtime
  external :: omp_set_num_threads, omp_set_dynamic
end module
