! Needs every rewrite of src/fortran/ir.ts. It is compiled once, to check the installed flang, and never run.
complex function twice(z)
  complex, value :: z
  twice = z + z
end function

program rewrites
  use ieee_arithmetic
  type holder
    procedure(), pointer, nopass :: action
  end type
  interface
    complex function external_root(z) bind(c)
      complex, value :: z
    end function
  end interface
  type(holder), save :: held
  real, allocatable :: values(:)
  logical :: raised
  complex :: z
  common /shared/ x
  read *, n, z
  call ieee_set_rounding_mode(ieee_up)
  call ieee_get_flag(ieee_overflow, raised)
  call host(n)
  call use(held, raised, nint(x, 8), external_root(z) / z, [(real(i), i = 1, n)])
end program

subroutine host(n)
  call apply(inner)
contains
  subroutine inner()
    n = n + 1
  end subroutine
end subroutine
