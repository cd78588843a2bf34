/*
 * Stands in for the containment calls that Wine 8 lacks, so that the unchanged warden and runner can run tasks there.
 * It enforces nothing: it only remembers settings and returns them when asked. Tokens are Wine's own, so the warden still
 * finds no AppContainer, and reports the tier "process".
 *
 * The library lies beside the programs under two names. The warden loads it as userenv.dll, and the runner as
 * bcryptprimitives.dll.
 */
#define _WIN32_WINNT 0x0a00
#include <windows.h>
#include <ntsecapi.h>
#include <sddl.h>
#include <stdio.h>

#define EXPORT __declspec(dllexport)

EXPORT BOOL ProcessPrng(void *to, SIZE_T size) { return RtlGenRandom(to, size); }

EXPORT HRESULT CreateAppContainerProfile(PCWSTR name, PCWSTR title, PCWSTR text, void *capabilities, DWORD count, PSID *sid) {
  return ConvertStringSidToSidA("S-1-15-2-1-2-3-4-5-6-7", sid) ? S_OK : E_FAIL;
}

EXPORT HRESULT DeleteAppContainerProfile(PCWSTR name) { return S_OK; }

/* Ignores the attributes that Wine does not know. */
static BOOL update_attribute(void *list, DWORD flags, DWORD_PTR name, void *value, SIZE_T size, void *old, SIZE_T *old_size) {
  return UpdateProcThreadAttribute(list, flags, name, value, size, old, old_size) || GetLastError() == ERROR_NOT_SUPPORTED;
}

/* Wine reports neither the limits nor the CPU time of a job. A warden has two jobs: the runner's and the compiler's. */
static struct job {
  HANDLE handle, main_thread;
  JOBOBJECT_EXTENDED_LIMIT_INFORMATION limits;
  LONGLONG cpu_time;
} jobs[2], *newest_job;

static BOOL set_job(HANDLE handle, JOBOBJECTINFOCLASS class, void *value, DWORD size) {
  if (class == JobObjectExtendedLimitInformation) {
    newest_job = &jobs[newest_job != NULL];
    *newest_job = (struct job){.handle = handle, .limits = *(JOBOBJECT_EXTENDED_LIMIT_INFORMATION *)value};
  }
  return SetInformationJobObject(handle, class, value, size);
}

static DWORD resume_thread(HANDLE thread) {
  if (newest_job) newest_job->main_thread = thread;
  return ResumeThread(thread);
}

static BOOL query_job(HANDLE handle, JOBOBJECTINFOCLASS class, void *value, DWORD size, DWORD *returned) {
  if (!QueryInformationJobObject(handle, class, value, size, returned)) return FALSE;
  struct job *job = &jobs[handle != jobs[0].handle];
  if (class == JobObjectExtendedLimitInformation) *(JOBOBJECT_EXTENDED_LIMIT_INFORMATION *)value = job->limits;
  if (class == JobObjectBasicAccountingInformation) {
    union { FILETIME time; LONGLONG units; } unused, kernel, user;
    if (GetThreadTimes(job->main_thread, &unused.time, &unused.time, &kernel.time, &user.time))
      job->cpu_time = max(job->cpu_time, kernel.units + user.units);
    ((JOBOBJECT_BASIC_ACCOUNTING_INFORMATION *)value)->TotalUserTime.QuadPart = job->cpu_time;
  }
  return TRUE;
}

/* A mitigation policy is remembered as a named event, which the warden can see from its own process. */
static char *event_name(char name[64], HANDLE process, int policy) {
  sprintf(name, "mitigation-%lu-%d", GetProcessId(process), policy);
  return name;
}

static BOOL set_policy(int policy, DWORD *flags, SIZE_T size) {
  char name[64];
  return *flags == 1 && CreateEventA(NULL, TRUE, TRUE, event_name(name, GetCurrentProcess(), policy));
}

static BOOL get_policy(HANDLE process, int policy, DWORD *flags, SIZE_T size) {
  char name[64];
  HANDLE event = OpenEventA(SYNCHRONIZE, FALSE, event_name(name, process, policy));
  *flags = event && CloseHandle(event);
  return TRUE;
}

/* Redirects the program's imports of one function. */
static void replace_import(const char *name, void *replacement) {
  char *base = (char *)GetModuleHandleA(NULL);
  IMAGE_NT_HEADERS *headers = (void *)(base + ((IMAGE_DOS_HEADER *)base)->e_lfanew);
  DWORD imports = headers->OptionalHeader.DataDirectory[IMAGE_DIRECTORY_ENTRY_IMPORT].VirtualAddress, protection;
  void *original = GetProcAddress(GetModuleHandleA("kernel32"), name);
  for (IMAGE_IMPORT_DESCRIPTOR *library = (void *)(base + imports); library->Name; library++)
    for (void **slot = (void *)(base + library->FirstThunk); *slot; slot++)
      if (*slot == original && VirtualProtect(slot, sizeof *slot, PAGE_READWRITE, &protection)) *slot = replacement;
}

BOOL WINAPI DllMain(HINSTANCE library, DWORD reason, void *reserved) {
  if (reason != DLL_PROCESS_ATTACH) return TRUE;
  replace_import("UpdateProcThreadAttribute", update_attribute);
  replace_import("SetInformationJobObject", set_job);
  replace_import("QueryInformationJobObject", query_job);
  replace_import("ResumeThread", resume_thread);
  replace_import("SetProcessMitigationPolicy", set_policy);
  replace_import("GetProcessMitigationPolicy", get_policy);
  return TRUE;
}
