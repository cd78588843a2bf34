! Formatted, list-directed, namelist, unformatted, direct and stream I/O.
program files
  implicit none
  integer :: unit, status, n = 3, values(3) = [1, 2, 3]
  integer(8) :: bytes
  real(8) :: x = 1d0/3, y
  logical :: exists
  character(40) :: line
  character(5) :: word = 'start'
  namelist /settings/ n, x, values, word

  print *, 'text', 1, 2_8, 2.5, 1e20, 1d-5, 0d0, -x, 123456789.0, (1.0, -2.0), .true., 'end'
  print *, 0.1, 0.05, 1d16, 1d17, huge(x), tiny(1.0)
  print '(i5.3, f8.3, es12.4, e12.4, d12.4, g12.4, en12.3, l2, z4, b6, 1x, a)', 7, x, x, x, x, x, x, .false., 255, 5, word
  print '(*(g0, 1x))', 12, x, 1e10, word
  print '(f0.2, t10, i0, sp, i4, 2(/, f4.1))', 12.345, -4, 4, 0.25, 1234.5

  line = '&settings n=7 values(2:3)=2*9 x=1.5 /'
  read (line, nml=settings)
  print *, n, values, x, word
  line = '4, 2.5e0 "a b"'
  read (line, *) n, y, word
  print *, n, y, word
  read (word, *, iostat=status) n
  print *, status > 0

  open (newunit=unit, file='text.txt', status='replace')
  write (unit, '(a)', advance='no') 'one'
  write (unit, '(a)') ' line', 'two'
  write (unit, nml=settings)
  rewind (unit)
  read (unit, '(a)') line
  backspace (unit)
  read (unit, '(a3)') word
  x = 0
  read (unit, nml=settings)
  read (unit, *, iostat=status) n
  print *, trim(line), word, x, is_iostat_end(status)
  close (unit, status='delete')
  inquire (file='text.txt', exist=exists)
  open (newunit=unit, file='missing.txt', status='old', iostat=status)
  print *, exists, status /= 0

  open (10, status='scratch', form='unformatted')
  write (10) values, x
  rewind (10)
  read (10) values(3:1:-1), y
  print *, values, y
  close (10)
  inquire (iolength=n) x, values
  open (11, file='direct.bin', access='direct', recl=n)
  write (11, rec=3) x, values
  close (11)
  open (12, file='direct.bin', access='stream')
  inquire (12, size=bytes, opened=exists, access=line)
  read (12, pos=2*n + 1) y
  print *, n, bytes, y, exists, trim(line)
  close (12, status='delete')
end program
