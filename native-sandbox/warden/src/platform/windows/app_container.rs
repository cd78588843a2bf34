//! An AppContainer without capabilities: its token can open almost nothing and has no network access.

use super::command_line::wide;
use super::ffi;
use std::io;
use std::ptr::{null, null_mut};

/// The error for a profile that already exists: `HRESULT_FROM_WIN32(ERROR_ALREADY_EXISTS)`.
const ALREADY_EXISTS: i32 = 0x8007_00b7_u32 as i32;

/// An AppContainer profile. It stays registered for this user until this value is dropped. A killed
/// warden leaves its profile behind; the next warden that picks the same name reuses the profile.
pub struct AppContainer {
    name: Vec<u16>,
    pub sid: ffi::Sid,
}

impl AppContainer {
    /// Creates an AppContainer named after `purpose` and the warden's pid, so that no two runners
    /// or compilers share one.
    pub fn create(purpose: &str) -> io::Result<Self> {
        let name = wide(&format!("Askee.{purpose}.{}", std::process::id())).ok_or(io::ErrorKind::InvalidInput)?;
        let mut sid = null_mut();
        // SAFETY: NUL-terminated strings, no capabilities, and a valid output pointer for the SID.
        let mut result = unsafe {
            let text = name.as_ptr();
            ffi::CreateAppContainerProfile(text, text, text, null(), 0, &raw mut sid)
        };
        if result == ALREADY_EXISTS {
            // SAFETY: as above.
            result = unsafe { ffi::DeriveAppContainerSidFromAppContainerName(name.as_ptr(), &raw mut sid) };
        }
        if result < 0 || sid.is_null() {
            return Err(io::Error::other(format!("AppContainer profile: {result:#010x}")));
        }
        Ok(Self { name, sid })
    }
}

impl Drop for AppContainer {
    fn drop(&mut self) {
        // SAFETY: the SID and the name are ours; nothing runs under them any more.
        unsafe {
            ffi::FreeSid(self.sid);
            ffi::DeleteAppContainerProfile(self.name.as_ptr());
        }
    }
}
