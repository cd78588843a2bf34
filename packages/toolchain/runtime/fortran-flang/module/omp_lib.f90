! OpenMP with one thread: `askee fc` ignores the directives.
module omp_lib
contains
  integer(4) function omp_get_thread_num(); omp_get_thread_num = 0; end function
  integer(4) function omp_get_num_threads(); omp_get_num_threads = 1; end function
  integer(4) function omp_get_max_threads(); omp_get_max_threads = 1; end function
  integer(4) function omp_get_num_procs(); omp_get_num_procs = 1; end function
  logical(4) function omp_in_parallel(); omp_in_parallel = .false.; end function
  real(8) function omp_get_wtime(); call cpu_time(omp_get_wtime); end function
  subroutine omp_set_num_threads(count); integer(4) :: count; end subroutine
  subroutine omp_set_dynamic(enabled); logical(4) :: enabled; end subroutine
end module
