! Each intrinsic passes a copy of its argument to the C library, before anything else takes the address of a local variable.
program complex_arguments
  complex(8) :: z
  real(8) :: double
  real :: single
  z = cmplx(3 + command_argument_count(), 4, 8)
  double = abs(z)
  single = abs(cmplx(2*z))
  print *, double, single
end
