; An invitation page saves the installer as NAME.join-VERSION-CODE.exe, which leaves its signature valid
; (apps/agent/src/features/invitation-page/installer-name.ts). Browsers may append " (1)" to the code.

!include LogicLib.nsh

!define CODE_ALPHABET "abcdefghijklmnopqrstuvwxyz234567"

; Sets $R1 to the invitation link in the installer's file name, or to "". Overwrites $0 to $4.
; The name is untrusted, so the link is built only from constants: no character of the name is copied.
Function ReadInvitationLink
  StrCpy $R1 ""
  StrLen $1 $EXEFILE
  ${For} $0 0 $1
    StrCpy $2 $EXEFILE 8 $0
    ${If} $2 == ".join-1-"
      StrCpy $R1 "askee://join/1/"
      ${Break}
    ${ElseIf} $2 == ".join-2-"
      StrCpy $R1 "askee://join/2/"
      ${Break}
    ${EndIf}
  ${Next}
  IntOp $0 $0 + 8

  StrCpy $1 ""
  ${Do}
    StrCpy $2 $EXEFILE 1 $0
    ; At the index 32, $4 is empty.
    ${For} $3 0 32
      StrCpy $4 "${CODE_ALPHABET}" 1 $3
      ${If} $4 == $2
        ${Break}
      ${EndIf}
    ${Next}
    StrCpy $1 "$1$4"
    IntOp $0 $0 + 1
  ${LoopUntil} $4 == ""

  ${If} $1 == ""
    StrCpy $R1 ""
  ${Else}
    StrCpy $R1 "$R1$1"
  ${EndIf}
FunctionEnd

; An invitation page renames only installers with this comment (packages/server/src/installers/inspect.ts).
VIAddVersionKey /LANG=0 Comments "Opens the Askee invitation in its file name"
