! Calling conventions: complex results, internal procedures as arguments, common blocks, and calls to C.
module tools
  use iso_c_binding
  implicit none
  type, bind(c) :: quotient
    integer(c_int) :: whole, rest
  end type
  interface
    type(quotient) function div(a, b) bind(c)
      import
      integer(c_int), value :: a, b
    end function
    integer(c_size_t) function strlen(text) bind(c)
      import
      character(c_char) :: text(*)
    end function
    type(c_ptr) function calloc(count, size) bind(c)
      import
      integer(c_size_t), value :: count, size
    end function
    subroutine qsort(base, count, size, compare) bind(c)
      import
      type(c_ptr), value :: base
      integer(c_size_t), value :: count, size
      type(c_funptr), value :: compare
    end subroutine
  end interface
contains
  integer(c_int) function ascending(a, b) bind(c)
    integer(c_int) :: a, b
    ascending = a - b
  end function
  complex function rotate(z)
    complex, intent(in) :: z
    rotate = z*(0, 1)
  end function
  complex(8) function invert(z)
    complex(8), value :: z
    invert = 1/z
  end function
  complex function apply(f, z)
    procedure(rotate) :: f
    complex, intent(in) :: z
    apply = f(f(z))
  end function
  real(8) function integrate(f)
    real(8), external :: f
    integrate = (f(0d0) + 4*f(0.5d0) + f(1d0))/6
  end function
  recursive real(8) function nested(depth, offset) result(total)
    integer, intent(in) :: depth
    real(8), intent(in) :: offset
    total = integrate(inner)
  contains
    recursive real(8) function inner(x)
      real(8) :: x
      inner = 0
      if (depth > 0) inner = nested(depth - 1, x)
      inner = inner + x*offset + depth
    end function
  end function
  subroutine use_large_arrays(n)
    integer, intent(in) :: n
    real(8), volatile :: fixed(2000, 2000), automatic(n)
    fixed = 1
    automatic = 2
    print *, fixed(1, 1), automatic(1)
  end subroutine
  function greet(name, mark) result(text)
    character(*), intent(in) :: name
    character, intent(in), optional :: mark
    character(:), allocatable :: text
    text = 'hello '//trim(name)
    if (present(mark)) text = text//mark
  end function
end module

subroutine fill
  common /shared/ first, rest(3)
  first = 1
  rest = 2
end subroutine

program procedures
  use tools
  implicit none
  real :: all(4)
  common /shared/ all
  integer(c_int), pointer :: numbers(:)
  complex :: z = (1, 2), shift = (0.5, 0)
  integer :: n = -3

  print *, rotate(z), apply(rotate, z), apply(shifted, z), invert((3d0, 4d0))
  print '(8f10.5)', exp(z), sqrt(z), z**n, z**z
  print '(8f16.12)', exp(dcmplx(z)), log(dcmplx(z)), dcmplx(z)**n, abs(dcmplx(z))
  print *, nested(2, 3d0), 10d0**n, 10.**n, 2**(-n), nint(5d9*n, 8)
  print *, greet('you  '), greet('all', '!'), int(strlen('four'//c_null_char))
  call fill
  print *, all
  call c_f_pointer(calloc(4_c_size_t, 4_c_size_t), numbers, [4])
  numbers = [3, 1, 4, 2]
  call qsort(c_loc(numbers), 4_c_size_t, 4_c_size_t, c_funloc(ascending))
  print *, numbers, div(7, 2)
  call use_large_arrays(3000000)
contains
  complex function shifted(w)
    complex, intent(in) :: w
    shifted = w + shift
  end function
end program
