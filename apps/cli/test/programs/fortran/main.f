C     Its blank COMMON block is smaller than that of fill.F.
      PROGRAM MAIN
      COMMON N
      COMMON /GUARD/ K(100)
      CHARACTER*8 WORD
      INTEGER*8 BIG
      DOUBLE PRECISION HALF, APPLY
      EXTERNAL HALF
      CALL FILL
      CALL GETARG(1, WORD)
      BIG = 2
      OPEN (9, STATUS='SCRATCH')
      WRITE (9, *) APPLY(HALF)
      REWIND 9
      READ (9, *) X
      WRITE (*, '(2I2,F6.2,I14,1X,A)') N, K(50), X, BIG**40,
     &  WORD(1:2) // '\n'
      STOP 3
      END

      DOUBLE PRECISION FUNCTION HALF(X)
      DOUBLE PRECISION X
      HALF = X / 2
      END
