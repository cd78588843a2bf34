! Repeats a matrix product for linear-algebra.ts, and prints the sum of the results.
program products
  integer, parameter :: n = 700
  real(8), save :: a(n, n), c(n, n)
  character(8) :: word
  call get_command_argument(1, word)
  read (word, *) repeats
  do j = 1, n
    do i = 1, n
      a(i, j) = mod(i * j, 17) / 17d0
    end do
  end do
  do i = 1, nint(repeats)
    call dgemm('N', 'N', n, n, n, 1d0, a, n, a, n, 1d0, c, n)
  end do
  print *, sum(c)
end
