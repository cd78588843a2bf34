; The Windows installer. It installs for the current user only, so it needs no administrator.
; scripts/installer/windows.ts defines APP, OUT, VERSION, NUMERIC_VERSION, APP_ID, TOAST_ACTIVATOR_CLSID, NODE, SCRIPT
; and optionally ELECTRON, COMMAND, COMPRESS, SIGN_NODE and SIGN_SCRIPT.

; Only some distributions of NSIS have the 64-bit stub. The 32-bit one works on every Windows, but not in a 64-bit Wine.
!if /FileExists "${NSISDIR}/Stubs/lzma-amd64-unicode"
  Target amd64-unicode
!else
  Unicode true
!endif
!ifdef COMPRESS
  SetCompressor /SOLID lzma
!else
  SetCompress off
!endif

!ifdef SIGN_NODE
  !uninstfinalize '"${SIGN_NODE}" "${SIGN_SCRIPT}" "%1"' = 0
!endif

!include FileFunc.nsh
!include LogicLib.nsh
!include WinVer.nsh
!include Win\COM.nsh
!include Win\Propkey.nsh
!include invitation.nsh

Name Askee
OutFile "${OUT}"
Icon "${APP}/askee.ico"
UninstallIcon "${APP}/askee.ico"
BrandingText "Askee ${VERSION}"
RequestExecutionLevel user
ManifestDPIAware true
AutoCloseWindow true

VIProductVersion "${NUMERIC_VERSION}.0"
VIAddVersionKey /LANG=0 ProductName Askee
VIAddVersionKey /LANG=0 FileDescription "Askee Setup"
VIAddVersionKey /LANG=0 FileVersion "${VERSION}"
VIAddVersionKey /LANG=0 LegalCopyright "Apache-2.0 OR MIT"

Page instfiles
UninstPage uninstConfirm
UninstPage instfiles

LoadLanguageFile "${NSISDIR}\Contrib\Language files\English.nlf"
LoadLanguageFile "${NSISDIR}\Contrib\Language files\German.nlf"
LangString TooOld ${LANG_ENGLISH} "Askee needs Windows 10 or newer."
LangString TooOld ${LANG_GERMAN} "Askee braucht Windows 10 oder neuer."
LangString InUse ${LANG_ENGLISH} "Askee is still running. End its commands and windows, then try again."
LangString InUse ${LANG_GERMAN} "Askee läuft noch. Beenden Sie seine Befehle und Fenster und versuchen Sie es erneut."
LangString Erase ${LANG_ENGLISH} "Delete Askee's data too? Keys and results cannot be restored then."
LangString Erase ${LANG_GERMAN} "Auch die Daten von Askee löschen? Schlüssel und Ergebnisse sind dann verloren."
LangString NotEnded ${LANG_ENGLISH} "Your consents could not be ended. Nothing runs under them once Askee is removed."
LangString NotEnded ${LANG_GERMAN} "Ihre Zustimmungen ließen sich nicht beenden. Ohne Askee läuft nichts mehr unter ihnen."

; The folder is fixed, because uninstalling deletes all of it.
!define FOLDER "Programs\Askee"
!define CURRENT_VERSION "Software\Microsoft\Windows\CurrentVersion"
!define UNINSTALL_KEY "${CURRENT_VERSION}\Uninstall\${APP_ID}"
!define SCHEME_KEY "Software\Classes\askee"
!define SHORTCUT "$SMPROGRAMS\Askee.lnk"
; This folder is on every user's PATH.
!define COMMAND_FOLDER "$LOCALAPPDATA\Microsoft\WindowsApps"
!define LAUNCHER "$INSTDIR\resources\app\launcher.js"
!ifdef ELECTRON
  !define PROGRAM "$INSTDIR\Askee.exe"
  !define ARGUMENTS ""
!else
  !define PROGRAM "$INSTDIR\${NODE}"
  !define ARGUMENTS '"${LAUNCHER}"'
!endif
; An agent saves its tasks before it exits, which can take minutes.
!define STOP_TIMEOUT_S 300

; Waits until a program has exited, and deletes it.
!macro DeleteProgram path
  StrCpy $1 0
  ${Do}
    Delete "${path}"
    ${IfNot} ${FileExists} "${path}"
      ${Break}
    ${EndIf}
    Sleep 1000
    IntOp $1 $1 + 1
    ${If} $1 >= ${STOP_TIMEOUT_S}
      ${IfNot} ${Cmd} `MessageBox MB_RETRYCANCEL "$(InUse)" /SD IDCANCEL IDRETRY`
        Abort
      ${EndIf}
    ${EndIf}
  ${Loop}
!macroend

; Ends and deletes the tray app, which could otherwise start the agent again.
!macro RemoveApp
  SetOutPath "$TEMP"
  ${If} ${FileExists} "$INSTDIR\Askee.exe"
    ExecWait '"$INSTDIR\Askee.exe" --quit --keep-agent'
  ${EndIf}
  !insertmacro DeleteProgram "$INSTDIR\Askee.exe"
!macroend

; Stops the agent and deletes the remaining files. Consents and data are not touched.
!macro RemoveProgram
  ${If} ${FileExists} "$INSTDIR\${NODE}"
    nsExec::Exec '"$INSTDIR\${NODE}" "${LAUNCHER}" --stop-agent'
    Pop $0
  ${EndIf}
  !insertmacro DeleteProgram "$INSTDIR\${NODE}"
  !insertmacro DeleteProgram "${COMMAND_FOLDER}\askee.exe"
  RMDir /r "$INSTDIR"
!macroend

; Windows shows an app's notifications only if a shortcut has the app's id.
Function SetShortcutId
  !insertmacro ComHlpr_CreateInProcInstance ${CLSID_ShellLink} ${IID_IShellLink} r0 ""
  ${If} $0 P= 0
    Return
  ${EndIf}
  ${IUnknown::QueryInterface} $0 '("${IID_IPersistFile}",.r1)'
  ${IUnknown::QueryInterface} $0 '("${IID_IPropertyStore}",.r2)'
  ${If} $1 P<> 0
  ${AndIf} $2 P<> 0
    ${IPersistFile::Load} $1 '("${SHORTCUT}",${STGM_READWRITE})'
    System::Call 'shlwapi::SHStrDupW(w "${APP_ID}", *p .r3)'
    System::Call '*${SYSSTRUCT_PROPERTYKEY}(${PKEY_AppUserModel_ID})p.r4'
    System::Call '*${SYSSTRUCT_PROPVARIANT}(${VT_LPWSTR},,p r3)p.r5'
    ${IPropertyStore::SetValue} $2 '($4,$5)'
    ; Electron rewrites a shortcut that lacks this class.
    System::Call '*(&g16 "${TOAST_ACTIVATOR_CLSID}")p.r3'
    System::Call '*${SYSSTRUCT_PROPERTYKEY}(${PKEY_AppUserModel_ToastActivatorCLSID})p.r4'
    System::Call '*${SYSSTRUCT_PROPVARIANT}(${VT_CLSID},,p r3)p.r5'
    ${IPropertyStore::SetValue} $2 '($4,$5)'
    ${IPropertyStore::Commit} $2 ""
    ${IPersistFile::Save} $1 '("${SHORTCUT}",1)'
  ${EndIf}
  !insertmacro ComHlpr_SafeRelease $2
  !insertmacro ComHlpr_SafeRelease $1
  !insertmacro ComHlpr_SafeRelease $0
FunctionEnd

Function .onInit
  ${IfNot} ${AtLeastWin10}
    MessageBox MB_ICONSTOP "$(TooOld)" /SD IDOK
    Abort
  ${EndIf}
  StrCpy $INSTDIR "$LOCALAPPDATA\${FOLDER}"
FunctionEnd

Section
  ; Windows does not let a running program be opened for writing.
  StrCpy $R0 ""
  ${If} ${FileExists} "$INSTDIR\Askee.exe"
    ClearErrors
    FileOpen $0 "$INSTDIR\Askee.exe" a
    ${If} ${Errors}
      StrCpy $R0 "running"
    ${Else}
      FileClose $0
    ${EndIf}
  ${EndIf}
  !insertmacro RemoveApp
  !insertmacro RemoveProgram
  SetOutPath "$INSTDIR"
  File /r "${APP}\*"
  WriteUninstaller "$INSTDIR\Uninstall.exe"
  ; The runner and Chromium's sandboxed processes run with restricted tokens, which may otherwise read nothing in the user's profile.
  nsExec::Exec '"$SYSDIR\icacls.exe" "$INSTDIR" /grant *S-1-15-2-2:(OI)(CI)(RX)'
  Pop $0

  CreateShortcut "${SHORTCUT}" "${PROGRAM}" '${ARGUMENTS}' "$INSTDIR\askee.ico"
  Call SetShortcutId

  WriteRegStr HKCU "${SCHEME_KEY}" "" "URL:Askee invitation"
  WriteRegStr HKCU "${SCHEME_KEY}" "URL Protocol" ""
  WriteRegStr HKCU "${SCHEME_KEY}\DefaultIcon" "" "$INSTDIR\askee.ico"
  WriteRegStr HKCU "${SCHEME_KEY}\shell\open\command" "" '"${PROGRAM}" ${ARGUMENTS} "%1"'

  CreateDirectory "${COMMAND_FOLDER}"
  ; Windows prefers it to the batch file, whose arguments cmd.exe interprets.
  !ifdef COMMAND
    File "/oname=${COMMAND_FOLDER}\askee.exe" "${COMMAND}"
  !endif
  ; Users' scripts may name askee.cmd. The variable keeps the file ASCII, whatever the user's name is.
  FileOpen $0 "${COMMAND_FOLDER}\askee.cmd" w
  FileWrite $0 '@"%LOCALAPPDATA%\${FOLDER}\${NODE}" "%LOCALAPPDATA%\${FOLDER}\${SCRIPT}" %*$\r$\n'
  FileClose $0

  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayName Askee
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayVersion "${VERSION}"
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayIcon "$INSTDIR\askee.ico"
  WriteRegStr HKCU "${UNINSTALL_KEY}" InstallLocation "$INSTDIR"
  WriteRegStr HKCU "${UNINSTALL_KEY}" UninstallString '"$INSTDIR\Uninstall.exe"'
  WriteRegStr HKCU "${UNINSTALL_KEY}" QuietUninstallString '"$INSTDIR\Uninstall.exe" /S'
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" NoModify 1
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" NoRepair 1
  ${GetSize} "$INSTDIR" "/S=0K" $0 $1 $2
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" EstimatedSize $0

  ${IfNot} ${Silent}
    ; The app shows the invitation's terms, and grants nothing until the user agrees.
    Call ReadInvitationLink
    Exec '"${PROGRAM}" ${ARGUMENTS} $R1'
  ${ElseIf} $R0 == "running"
    ; A silent update must not leave Askee off.
    Exec '"${PROGRAM}" ${ARGUMENTS} --hidden'
  ${EndIf}
SectionEnd

Function un.onInit
  StrCpy $INSTDIR "$LOCALAPPDATA\${FOLDER}"
FunctionEnd

Section Uninstall
  !insertmacro RemoveApp

  ; End all consents and notify the requesters. Data is deleted only if the user agrees.
  StrCpy $0 ""
  ${If} ${Cmd} `MessageBox MB_YESNO|MB_DEFBUTTON2 "$(Erase)" /SD IDNO IDYES`
    StrCpy $0 "--erase"
    ; The window's settings and cookies.
    RMDir /r "$APPDATA\Askee"
  ${EndIf}
  nsExec::ExecToStack '"$INSTDIR\${NODE}" "$INSTDIR\${SCRIPT}" leave $0'
  Pop $0
  Pop $1
  ${If} $0 != 0
    MessageBox MB_ICONEXCLAMATION "$(NotEnded)$\n$\n$1" /SD IDOK
  ${EndIf}

  !insertmacro RemoveProgram
  Delete "${SHORTCUT}"
  Delete "${COMMAND_FOLDER}\askee.cmd"
  DeleteRegValue HKCU "${CURRENT_VERSION}\Run" "${APP_ID}"
  DeleteRegKey HKCU "${SCHEME_KEY}"
  DeleteRegKey HKCU "${UNINSTALL_KEY}"
  ; Electron has registered this class in the 64-bit view.
  SetRegView 64
  DeleteRegKey HKCU "Software\Classes\CLSID\${TOAST_ACTIVATOR_CLSID}"
SectionEnd
