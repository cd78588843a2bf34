! Executes one input or output statement for each line of its input, and prints one line with the outcome.
! A line has fields that end with "|". In a text, "~" stands for a line feed, "^" for a carriage return and "@" for a tab.
program interpreter
  implicit none
  integer, parameter :: u = 20
  type point
    integer :: n
    real :: x
  end type
  character(600) :: line
  character(200) :: field(8), text
  integer :: length(8), ios, k, at, i(3), m(2, 2)
  integer(2) :: h(3)
  integer(8) :: j(3)
  real :: r(3)
  real(8) :: d(3)
  complex :: z(3)
  logical :: l(3)
  character(6) :: a(3)
  type(point) :: p
  namelist /group/ i, r, d, z, l, a, m, p, k

  do
    read (*, '(a)', iostat=ios) line
    if (ios /= 0) exit
    field = ''
    do k = 1, size(field)
      at = index(line, '|')
      length(k) = at - 1
      field(k) = line(:at - 1)
      line = line(at + 1:)
    end do
    i = -7; h = -7; j = -7; r = -7; d = -7; z = -7; l = [.true., .false., .true.]; a = '?'; m = -7; p = point(-7, -7); k = -7
    select case (field(1))
    case ('parse', 'load')
      call read_values(field(1) == 'load', field(2), trim(field(3)), field(4)(:length(4)))
    case ('namelist')
      call read_namelist(field(2)(:length(2)))
    case ('format')
      call write_values(field(2), trim(field(3)), field(4))
    case default
      call use_file(field(1), field(2), field(3), field(4), field(5), field(6))
    end select
    write (*, '(a)') ''
    flush (6)
  end do

contains

  subroutine show(words)
    character(*), intent(in) :: words
    write (*, '(a, 1x)', advance='no') words
  end subroutine

  ! The standard leaves the numbers of errors to the compiler.
  subroutine show_status()
    if (ios == 0) call show('ok')
    if (ios > 0) call show('error')
    if (is_iostat_end(ios)) call show('end')
    if (is_iostat_eor(ios)) call show('eor')
  end subroutine

  subroutine show_values(kinds)
    character(*), intent(in) :: kinds
    if (scan(kinds, 'im') > 0) write (*, '(3(i0, 1x))', advance='no') i
    if (scan(kinds, 'h') > 0) write (*, '(3(i0, 1x))', advance='no') h
    if (scan(kinds, 'j') > 0) write (*, '(3(i0, 1x))', advance='no') j
    if (scan(kinds, 'rm') > 0) write (*, '(3(g0, 1x))', advance='no') r
    if (scan(kinds, 'd') > 0) write (*, '(3(g0, 1x))', advance='no') d
    if (scan(kinds, 'z') > 0) write (*, '(6(g0, 1x))', advance='no') z
    if (scan(kinds, 'lm') > 0) write (*, '(3(l1, 1x))', advance='no') l
    if (scan(kinds, 'am') > 0) call show('[' // escaped(a(1) // a(2) // a(3)) // ']')
  end subroutine

  function translated(string, from, to)
    character(*), intent(in) :: string, from, to
    character(len(string)) :: translated
    integer :: n, found
    translated = string
    do n = 1, len(string)
      found = index(from, string(n:n))
      if (found > 0) translated(n:n) = to(found:found)
    end do
  end function

  function escaped(string)
    character(*), intent(in) :: string
    character(len(string)) :: escaped
    integer :: n
    escaped = translated(string, achar(10) // achar(13) // achar(9), '~^@')
    do n = 1, len(string)
      if (escaped(n:n) < ' ' .or. escaped(n:n) > '~') escaped(n:n) = achar(65 + mod(iand(ichar(string(n:n)), 255), 26))
    end do
  end function

  function unescaped(string)
    character(*), intent(in) :: string
    character(len(string)) :: unescaped
    unescaped = translated(string, '~^@', achar(10) // achar(13) // achar(9))
  end function

  subroutine create_file(content)
    character(*), intent(in) :: content
    open (u, file='data', access='stream', status='replace')
    write (u) unescaped(content)
    close (u)
  end subroutine

  subroutine show_file(name)
    character(*), intent(in) :: name
    character(:), allocatable :: content
    integer :: bytes
    open (u, file=name, access='stream', status='old', iostat=ios)
    if (ios /= 0) return
    inquire (u, size=bytes)
    allocate (character(bytes) :: content)
    read (u) content
    close (u, status='delete')
    call show('[' // escaped(content) // ']')
  end subroutine

  ! Shows where the last statement has left the file.
  subroutine show_next_record()
    read (u, '(a)', iostat=ios) text
    if (ios == 0) call show('next [' // escaped(trim(text)) // ']')
  end subroutine

#define FOR_KIND(statement) \
  select case (kind); \
  case ('i'); statement i; case ('h'); statement h; case ('j'); statement j; case ('r'); statement r; \
  case ('d'); statement d; case ('z'); statement z; case ('l'); statement l; case ('a'); statement a; \
  case ('m'); statement i(1), a(1), r(1), l(1); \
  end select

  subroutine read_values(is_file, kind, format, content)
    logical, intent(in) :: is_file
    character(*), intent(in) :: kind, format, content
    character(len(content)) :: internal
    internal = unescaped(content)
    if (is_file) then
      call create_file(content)
      open (u, file='data')
      if (format == '*') then
        FOR_KIND(read (u, *, iostat=ios))
      else
        FOR_KIND(read (u, format, iostat=ios))
      end if
    else if (format == '*') then
      FOR_KIND(read (internal, *, iostat=ios))
    else
      FOR_KIND(read (internal, format, iostat=ios))
    end if
    call show_status()
    if (ios == 0 .or. (ios < 0 .and. format == '*')) call show_values(kind)
    if (is_file .and. ios == 0) call show_next_record()
    if (is_file) close (u, status='delete')
  end subroutine

  subroutine read_namelist(content)
    character(*), intent(in) :: content
    call create_file(content)
    open (u, file='data')
    read (u, group, iostat=ios)
    ! After a bad value, gfortran often searches on to the end of the file.
    ios = abs(ios)
    call show_status()
    if (ios == 0) then
      call show_values('irdzla')
      write (*, '(*(g0, 1x))', advance='no') m, p, k
      call show_next_record()
    end if
    close (u, status='delete')
  end subroutine

  subroutine write_values(kind, format, values)
    character(*), intent(in) :: kind, format, values
    if (scan(kind, 'ihjlm') > 0) read (values, *) j
    if (scan(kind, 'rdzm') > 0) read (values, *) d
    if (kind == 'a') read (values, *) a
    i = int(j); h = int(j, 2); l = j > 0; r = real(d); z = cmplx(r, r(3:1:-1))
    open (u, file='data', status='replace')
    if (format == '*') then
      FOR_KIND(write (u, *, iostat=ios))
    else
      FOR_KIND(write (u, format, iostat=ios))
    end if
    close (u)
    call show_status()
    if (ios == 0) call show_file('data')
  end subroutine

  subroutine open_file(status, access, form, action, position)
    character(*), intent(in) :: status, access, form, action, position
    if (access == 'direct' .and. action == '') then
      open (u, file='data', status=status, access=access, form=form, recl=12, iostat=ios)
    else if (access == 'direct') then
      open (u, file='data', status=status, access=access, form=form, action=action, recl=12, iostat=ios)
    else if (action == '') then
      open (u, file='data', status=status, access=access, form=form, position=position, iostat=ios)
    else
      open (u, file='data', status=status, access=access, form=form, action=action, position=position, iostat=ios)
    end if
  end subroutine

  subroutine use_file(statement, first, second, third, fourth, fifth)
    character(*), intent(in) :: statement, first, second, third, fourth, fifth
    character(12) :: words(5)
    integer :: n
    logical :: exists, is_open
    logical, save :: is_lost = .false., is_at_end = .false.
    n = 0
    if (verify(trim(first), '0123456789') == 0) read (first, '(i9)') n
    ios = 0
    ! After an error or the end of the file, the standard defines only statements that position the file.
    if (is_lost .and. all(statement /= ['open  ', 'close ', 'rewind', 'finish', 'create'])) then
      if (.not. (is_at_end .and. statement == 'backspace')) return
    end if
    select case (statement)
    case ('create'); call create_file(trim(first))
    case ('open')
      call open_file(first, second, third, fourth, fifth)
      if (ios /= 0) then
        call show_status()
        call open_file('unknown', second, third, '', fifth)
      end if
    case ('open-twice')
      open (u + 1, file='data', status='old', action='read', iostat=ios)
      close (u + 1)
    case ('close'); close (u, status=first, iostat=ios)
    case ('backspace'); backspace (u, iostat=ios)
    case ('rewind'); rewind (u, iostat=ios)
    case ('endfile'); endfile (u, iostat=ios)
    case ('flush'); flush (u, iostat=ios)
    case ('write-line'); write (u, '(a)', iostat=ios) trim(second)
    case ('write-part'); write (u, '(a)', advance='no', iostat=ios) trim(second)
    case ('write-list'); write (u, *, iostat=ios) n, trim(second)
    case ('write-bytes'); write (u, iostat=ios) trim(second)
    case ('write-line-record'); write (u, '(a)', rec=n, iostat=ios) trim(second)
    case ('write-bytes-record'); write (u, rec=n, iostat=ios) trim(second)
    case ('write-bytes-at'); write (u, pos=n, iostat=ios) trim(second)
    case ('read-line'); read (u, '(a)', iostat=ios) a(1)
    case ('read-part'); read (u, '(a2)', advance='no', size=k, iostat=ios) a(1)
    case ('read-list'); read (u, *, iostat=ios) a(1)
    case ('read-unit-10'); read (10, *, iostat=ios) a(1)
    case ('read-nothing'); read (u, *, iostat=ios)
    case ('read-bytes'); read (u, iostat=ios) a(1)(:n)
    case ('read-line-record'); read (u, '(a)', rec=n, iostat=ios) a(1)
    case ('read-bytes-record'); read (u, rec=n, iostat=ios) a(1)
    case ('read-bytes-at'); read (u, pos=n, iostat=ios) a(1)(:2)
    case ('inquire')
      inquire (file='data', exist=exists, opened=is_open, number=n)
      inquire (u, access=words(1), form=words(2), action=words(3), blank=words(4), pad=words(5))
      write (*, '(*(g0, 1x))', advance='no') exists, is_open, n, (trim(words(n)), n = 1, 5)
    case ('inquire-size'); inquire (file='data', size=k)
    case ('inquire-pos'); inquire (u, pos=k)
    case ('finish')
      close (u)
      call show_file('data')
      call show_file('fort.20')
      is_lost = .false.
      return
    end select
    if (ios == 0 .and. index(statement, 'record') > 0) inquire (u, nextrec=k)
    is_at_end = is_iostat_end(ios) .or. (ios == 0 .and. statement == 'endfile')
    is_lost = is_at_end .or. ios > 0
    call show_status()
    if (statement(:4) == 'read' .and. (ios == 0 .or. is_iostat_eor(ios))) call show('[' // escaped(a(1)) // ']')
    if (k /= -7 .and. (ios == 0 .or. is_iostat_eor(ios))) write (*, '(i0)', advance='no') k
  end subroutine
end program
