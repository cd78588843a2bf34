! Intrinsic procedures and modules, most of which call the runtime library.
program intrinsics
  use iso_fortran_env
  use ieee_arithmetic
  !$ use omp_lib
  implicit none
  real(8) :: a(3, 3), v(3), samples(1000)
  real(8), allocatable :: grown(:)
  real(real128) :: quad
  complex :: z(2) = [(1, 2), (3, -1)]
  integer :: i, order(5) = [4, 1, 5, 2, 3], size_of_seed
  integer(int64) :: big = 3000000000_int64
  integer, allocatable :: seed(:)
  character(12) :: text = '  two words'

  a = reshape([(i*i, i=1, 9)], [3, 3])
  v = [1, -2, 3]
  print *, matmul(a, v), dot_product(v, v), norm2(v*0 + 2)**2 > 11.9
  print *, matmul(transpose(a), a(:, 3:1:-2)), sum(a, dim=2), product(v), sum(z), dot_product(z, z)
  print *, maxloc(a), minval(a, mask=a > 5), findloc(order, 5), count(a > 10, dim=1), any(v < 0), all(a > 1, 1)
  print *, cshift(order, 2), eoshift(order, -1), pack(order, order > 2), spread(order(5:4:-1), 1, 2)
  print *, unpack([1, 2], [.true., .false., .true.], 0), transfer(1.0, 0), transfer('abcdefgh', order)
  where (a > 20) a = -a
  forall (i=1:3) a(i, i) = a(4 - i, i)
  grown = [v, a(2, :)]
  grown = [grown, (real(i, 8), i=1, size(grown)/2)]
  print *, grown, lbound(grown), shape(a(:, 2:))
  print *, adjustl(text), index(text, 'wo', back=.true.), scan(text, 'sd'), verify(text, ' '), repeat('ab', 3), text < 'a'
  print *, big*big, mod(big, 7_int64), modulo(-7.5d0, v(3)), ishft(big, 3), popcnt(big), leadz(order(1))
  print *, exponent(v(3)), fraction(v(3)), spacing(v(3)), nearest(v(1), 1d0), scale(v(3), 4), floor(v(2)/3), anint(v(3)/2)
  print '(6f16.12)', erf(v(1)), gamma(v(3)/2), bessel_j0(v(3)), hypot(v(1), v(2)), atan2(v(1), v(2)), erfc_scaled(v(1))
  quad = v(3)
  print '(3f36.30)', 1/quad, sqrt(quad), atan(quad), asin(2/quad), acos(2/quad), atan2(quad, -quad), hypot(quad, 1/quad), &
    sqrt(quad*1e-400_real128)*1e200_real128
  print *, ieee_is_nan(ieee_value(v(1), ieee_quiet_nan)), ieee_is_finite(v(1)/(v(1) - 1)), ieee_value(v(1), ieee_negative_inf)

  call random_seed(size=size_of_seed)
  seed = [(i, i=1, size_of_seed)]
  call random_seed(put=seed)
  call random_number(samples)
  call random_seed(put=seed)
  call random_number(v)
  print *, all(v == samples(:3)), abs(sum(samples) - 500) < 50, command_argument_count()
  !$ print *, omp_get_thread_num()
end program
