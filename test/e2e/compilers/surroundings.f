C     Each input line names an operation, and has its text from column 9.
      PROGRAM SURROUND
      CHARACTER*8 WHAT
      CHARACTER*40 TEXT
      INTEGER N, STATUS
      REAL X
      COMPLEX Z
   10 READ (*, '(A8, A40)', END=90) WHAT, TEXT
      N = -1
      X = -1
      Z = -1
      STATUS = 0
      IF (WHAT .EQ. 'append') THEN
        OPEN (10, FILE=TEXT, ACCESS='APPEND')
      ELSE IF (WHAT .EQ. 'read' .OR. WHAT .EQ. 'write') THEN
        OPEN (10, FILE=TEXT)
      END IF
      IF (WHAT .EQ. 'append' .OR. WHAT .EQ. 'write') THEN
        WRITE (10, '(I1)') 5
        REWIND 10
      END IF
      IF (WHAT .EQ. 'read' .OR. WHAT .EQ. 'write') THEN
        READ (10, *, IOSTAT=STATUS) N
      END IF
      CLOSE (10)
      IF (WHAT .EQ. 'getenv') CALL GETENV(TEXT, WHAT)
      IF (WHAT .EQ. 'integer') READ (TEXT, *, IOSTAT=STATUS) N, N
      IF (WHAT .EQ. 'field') READ (TEXT, '(I12)', IOSTAT=STATUS) N
      IF (WHAT .EQ. 'real') READ (TEXT, *, IOSTAT=STATUS) X, X
      IF (WHAT .EQ. 'complex') READ (TEXT, *, IOSTAT=STATUS) Z
      IF (STATUS .NE. 0) THEN
        WRITE (*, '(A)') 'error'
      ELSE
        WRITE (*, '(I12, 3F9.2)') N, X, Z
      END IF
      GOTO 10
   90 END
