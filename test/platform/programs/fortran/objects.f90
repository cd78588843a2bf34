! Derived types, whose layout the front end and the runtime library must agree on.
module shapes
  use iso_c_binding
  implicit none
  type, abstract :: shape
    character(:), allocatable :: name
  contains
    procedure(measure), deferred :: area
  end type
  abstract interface
    real(8) function measure(self)
      import
      class(shape), intent(in) :: self
    end function
  end interface
  type, extends(shape) :: square
    real(8) :: side = 2
  contains
    procedure :: area
    procedure :: write_square
    generic :: write(formatted) => write_square
  end type
  type :: callbacks
    integer :: before = 3
    procedure(twice), pointer, nopass :: first => twice
    integer :: between = 4
    procedure(twice), pointer, nopass :: second => null()
    character(3) :: label = 'abc'
    type(c_ptr) :: address = c_null_ptr
    integer, allocatable :: values(:)
    procedure(scaled), pointer :: bound => null()
    integer(1) :: after = 5
  end type
  type, extends(callbacks) :: more_callbacks
    integer(2) :: short = 6
    real, allocatable :: weights(:)
  end type
  type :: mixed
    real(8) :: x = 1
    integer(1) :: flag = 2
  end type
  type, extends(mixed) :: more_mixed
    integer(1) :: other = 3
    complex :: z = (4, 5)
    real(16) :: quad = 6
    type(mixed) :: parts(2)
    character(:), allocatable :: text
  end type
  type :: counted
    integer :: id = 0
  contains
    final :: release
  end type
  type :: node
    integer :: value
    type(node), allocatable :: next
  end type
  type(callbacks) :: table
  integer :: released = 0
contains
  real(8) function area(self)
    class(square), intent(in) :: self
    area = self%side**2
  end function
  subroutine write_square(self, unit, kind, widths, status, message)
    class(square), intent(in) :: self
    integer, intent(in) :: unit, widths(:)
    character(*), intent(in) :: kind
    integer, intent(out) :: status
    character(*), intent(inout) :: message
    write (unit, '(a, i2, f5.1)', iostat=status) kind, widths(1), self%side
  end subroutine
  integer function twice(n)
    integer, intent(in) :: n
    twice = 2*n
  end function
  integer function scaled(self, n)
    class(callbacks), intent(in) :: self
    integer, intent(in) :: n
    scaled = self%between*n
  end function
  subroutine release(self)
    type(counted), intent(inout) :: self
    released = released + self%id
  end subroutine
  subroutine show(c)
    class(callbacks), intent(in) :: c
    print *, c%before, c%first(5), c%between, associated(c%second), c%label, c_associated(c%address), c%after
    if (allocated(c%values)) print *, c%values, c%second(1), c%bound(10)
  end subroutine
end module

program objects
  use shapes
  implicit none
  class(shape), allocatable :: one, copy
  class(callbacks), allocatable :: any
  class(*), allocatable :: anything
  type(more_callbacks), allocatable :: many(:)
  type(more_mixed), allocatable :: left(:), right(:)
  type(counted), allocatable :: resource
  type(node) :: list, other
  type(square) :: plain
  integer, target :: cells(3) = [7, 8, 9]
  integer, pointer :: view(:)
  procedure(twice), pointer :: converted

  allocate (square :: one)
  one%name = 'tile'
  copy = one
  one%name = 'changed'
  print *, copy%name, copy%area(), same_type_as(one, copy)
  print '(dt"sq"(7))', plain

  call show(table)
  allocate (many(3))
  call show(many(3))
  many(2)%second => twice
  many(2)%bound => scaled
  many(2)%values = [1, 2, 3]
  many(2)%weights = [0.5, 1.5]
  many(2)%address = c_loc(cells)
  many = [many, many(2)]
  allocate (any, source=many(4))
  many(4)%values = 0
  call show(any)
  select type (any)
  type is (more_callbacks)
    print *, any%short, any%weights
  end select
  call c_f_pointer(any%address, view, [3])
  call c_f_procpointer(c_funloc(twice), converted)
  print *, view, converted(21), many%between

  allocate (left(2))
  left(2)%text = 'deep'
  right = left
  left(2)%text = 'lost'
  allocate (anything, source=42)
  print *, right(2)%mixed, right(2)%other, right(2)%z, real(right(2)%quad), right(2)%parts, right(2)%text
  select type (held => anything)
  type is (integer)
    print *, held
  end select

  allocate (resource)
  resource%id = 9
  deallocate (resource)
  list%value = 1
  allocate (list%next)
  list%next%value = 2
  call move_alloc(list%next, other%next)
  print *, released, other%next%value, allocated(list%next)
end program
