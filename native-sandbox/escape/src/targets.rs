//! Names of the resources outside the sandbox that escape attempts try to reach. The warden's test
//! build creates these resources. Each name includes a random token, so that concurrent runs do not
//! collide.

use std::ffi::CString;
use std::sync::OnceLock;

static TOKEN: OnceLock<u64> = OnceLock::new();

/// Sets the token from hexadecimal text. Returns false if it is invalid.
pub fn set_token(hex: &str) -> bool {
    u64::from_str_radix(hex, 16).is_ok_and(|token| TOKEN.set(token).is_ok())
}

fn token() -> u64 {
    TOKEN.get().copied().unwrap_or(0)
}

/// A file path that is unique to this run.
pub fn path(what: &str) -> CString {
    CString::new(format!("/tmp/askee-escape-{:016x}-{what}", token())).unwrap_or_default()
}

/// The name of the warden's abstract socket, without the leading NUL.
pub fn socket_name() -> String {
    format!("askee-escape-{:016x}", token())
}

/// The key of the warden's System V shared memory segment.
pub fn memory_key() -> u64 {
    token() & 0x7fff_ffff
}
