//! Inspects a suspended process to verify which containment layers are actually active.

use super::command_line::wide;
use super::{ffi, sys};
use crate::report::Layer;
use std::io;
use std::mem::size_of;
use std::os::windows::io::{AsRawHandle, OwnedHandle, RawHandle};
use std::ptr::null_mut;

const TOKEN_DUPLICATE: u32 = 2;
const TOKEN_QUERY: u32 = 8;
/// Values of the Win32 enum `TOKEN_INFORMATION_CLASS`.
const INTEGRITY_LEVEL: u32 = 25;
const IS_APP_CONTAINER: u32 = 29;
const CAPABILITIES: u32 = 30;
const APP_CONTAINER_SID: u32 = 31;
/// The low integrity level (`SECURITY_MANDATORY_LOW_RID`).
const LOW_INTEGRITY: u32 = 0x1000;

/// Each pair identifies one mitigation: its `PROCESS_MITIGATION_POLICY` number, and the flag that
/// is set in that policy while the mitigation is active.
const NO_WIN32K: (u32, u32) = (4, 1);
const NO_CHILDREN: (u32, u32) = (13, 1);
const DYNAMIC_CODE: (u32, u32) = (2, 1);
const OTHERS: [(&str, u32, u32); 5] = [
    ("strict handle checks", 3, 1),
    ("no extension points", 6, 1),
    ("only Microsoft's libraries", 8, 1),
    ("no fonts", 9, 1),
    ("no remote images", 10, 1),
];

/// Reports the layers found in the process's token and mitigation policies.
pub fn layers(process: &OwnedHandle, container: ffi::Sid) -> Vec<Layer> {
    let process = process.as_raw_handle();
    let token = match token_of(process) {
        Ok(token) => token,
        Err(error) => return vec![Layer::missing("app-container", format!("cannot look at the token: {error}"))],
    };
    let to_layer = |name, is_confirmed: io::Result<bool>, how: &str| match is_confirmed {
        Ok(true) => Layer::enforced(name, how),
        Ok(false) => Layer::missing(name, "asked for, but not seen in force"),
        Err(error) => Layer::missing(name, format!("cannot look: {error}")),
    };
    let is_ours = || Ok(flag(&token, IS_APP_CONTAINER)? && has_sid(&token, container)?);
    let others = OTHERS.iter().filter(|(_, policy, bit)| !has_policy(process, (*policy, *bit)).unwrap_or(false));
    let absent: Vec<&str> = others.map(|(name, ..)| *name).collect();
    vec![
        to_layer("app-container", is_ours(), "of this task alone"),
        to_layer("less-privileged", is_less_privileged(&token), "not in ALL APPLICATION PACKAGES"),
        to_layer("no-capabilities", first_number(&token, CAPABILITIES).map(|count| count == 0), ""),
        to_layer("low-integrity", integrity(&token).map(|level| level <= LOW_INTEGRITY), ""),
        to_layer("no-children", has_policy(process, NO_CHILDREN), "child process policy; one process in the job"),
        to_layer("no-win32k", has_policy(process, NO_WIN32K), "no window, desktop or graphics call"),
        if absent.is_empty() {
            Layer::enforced("mitigations", OTHERS.map(|(name, ..)| name).join(", "))
        } else {
            Layer::missing("mitigations", format!("not seen in force: {}", absent.join(", ")))
        },
    ]
}

/// Whether the process has prohibited dynamic code.
pub fn is_sealed(process: &OwnedHandle) -> bool {
    has_policy(process.as_raw_handle(), DYNAMIC_CODE).unwrap_or(false)
}

fn has_policy(process: RawHandle, (policy, bit): (u32, u32)) -> io::Result<bool> {
    let mut flags = 0u32;
    // SAFETY: an open handle, and an output buffer of four bytes, the size of each of these policies.
    sys::check(unsafe { ffi::GetProcessMitigationPolicy(process, policy, &raw mut flags, size_of::<u32>()) })?;
    Ok(flags & bit != 0)
}

fn token_of(process: RawHandle) -> io::Result<OwnedHandle> {
    let mut token = null_mut();
    // SAFETY: an open handle and a valid output pointer.
    sys::check(unsafe { ffi::OpenProcessToken(process, TOKEN_QUERY | TOKEN_DUPLICATE, &raw mut token) })?;
    sys::own(token)
}

/// Whether the token gets what is granted to restricted packages, but not what is granted to all packages. The
/// documented `TokenIsLessPrivilegedAppContainer` query fails with error 87.
fn is_less_privileged(token: &OwnedHandle) -> io::Result<bool> {
    const ALL_PACKAGES: &str = "S-1-15-2-1";
    const ALL_RESTRICTED_PACKAGES: &str = "S-1-15-2-2";
    const SECURITY_IDENTIFICATION: u32 = 1;
    let mut copy = null_mut();
    // An access check needs an impersonation token.
    // SAFETY: an open handle and a valid output pointer.
    sys::check(unsafe { ffi::DuplicateToken(token.as_raw_handle(), SECURITY_IDENTIFICATION, &raw mut copy) })?;
    let copy = sys::own(copy)?;
    Ok(has_access_as(&copy, ALL_RESTRICTED_PACKAGES)? && !has_access_as(&copy, ALL_PACKAGES)?)
}

/// Whether the token could open an object that admits every user, but of AppContainers only those in `group`.
fn has_access_as(token: &OwnedHandle, group: &str) -> io::Result<bool> {
    const RIGHT: u32 = 1;
    const SDDL_REVISION: u32 = 1;
    // The right counts as reading, which a low integrity level does not forbid.
    const MAPPING: [u32; 4] = [RIGHT, 0, 0, RIGHT];
    let text = format!("O:SYG:SYD:(A;;{RIGHT:#x};;;WD)(A;;{RIGHT:#x};;;{group})");
    let text = wide(&text).ok_or(io::ErrorKind::InvalidInput)?;
    let mut descriptor = null_mut();
    // SAFETY: a NUL-terminated string and a valid output pointer.
    sys::check(unsafe {
        let output = &raw mut descriptor;
        ffi::ConvertStringSecurityDescriptorToSecurityDescriptorW(text.as_ptr(), SDDL_REVISION, output, null_mut())
    })?;
    let mut privileges = [0u32; 16];
    let (mut length, mut granted, mut is_allowed) = (size_of_val(&privileges) as u32, 0, 0);
    // SAFETY: the descriptor from above, an open handle, a buffer of `length` bytes and valid output pointers.
    let checked = sys::check(unsafe {
        ffi::AccessCheck(
            descriptor,
            token.as_raw_handle(),
            RIGHT,
            &MAPPING,
            privileges.as_mut_ptr().cast(),
            &raw mut length,
            &raw mut granted,
            &raw mut is_allowed,
        )
    });
    // SAFETY: allocated by the conversion, and not used again.
    unsafe { ffi::LocalFree(descriptor) };
    checked.map(|()| is_allowed != 0)
}

/// Reads a class of token information into a buffer that is aligned for its structures.
fn information(token: &OwnedHandle, class: u32) -> io::Result<Vec<u64>> {
    const MAX_WORDS: usize = 512;
    let mut words = vec![0u64; MAX_WORDS];
    let mut length = 0;
    // SAFETY: a buffer of that many bytes.
    sys::check(unsafe {
        let at = words.as_mut_ptr().cast();
        ffi::GetTokenInformation(token.as_raw_handle(), class, at, (MAX_WORDS * 8) as u32, &raw mut length)
    })?;
    Ok(words)
}

/// Reads the first 32 bits of the access token's information of the given class. Depending on the
/// class, they hold either the value itself or the length of a list.
fn first_number(token: &OwnedHandle, class: u32) -> io::Result<u32> {
    Ok(information(token, class)?[0] as u32)
}

fn flag(token: &OwnedHandle, class: u32) -> io::Result<bool> {
    Ok(first_number(token, class)? != 0)
}

/// Returns the SID pointer at the start of a token information structure. The SID itself is stored
/// inside `words`.
fn first_sid(words: &[u64]) -> io::Result<ffi::Sid> {
    let sid = words[0] as usize as ffi::Sid;
    if sid.is_null() { Err(io::ErrorKind::NotFound.into()) } else { Ok(sid) }
}

fn has_sid(token: &OwnedHandle, expected: ffi::Sid) -> io::Result<bool> {
    let words = information(token, APP_CONTAINER_SID)?;
    let sid = first_sid(&words)?;
    // SAFETY: two SIDs, the first inside `words`.
    Ok(unsafe { ffi::EqualSid(sid, expected) } != 0)
}

/// Returns the integrity level, which is the last subauthority of the label's SID.
fn integrity(token: &OwnedHandle) -> io::Result<u32> {
    let words = information(token, INTEGRITY_LEVEL)?;
    let sid = first_sid(&words)?;
    // SAFETY: a SID inside `words` that the kernel wrote; a label has at least one number.
    Ok(unsafe {
        let count = u32::from(*ffi::GetSidSubAuthorityCount(sid));
        *ffi::GetSidSubAuthority(sid, count.saturating_sub(1))
    })
}
