//! A hostile runner and compiler that try to exhaust the warden's memory. The compiler emits as
//! much code as the test requests. The runner reads almost none of that code and floods the warden
//! with logs. Tests name this program as the `runner` in the warden's policy.

use std::io::{Read, Write, stdin, stdout};

const HELLO: u8 = 1;
const LOG: u8 = 8;
const COMPILED: u8 = 32;
const READY: u8 = 33;
const MAX_LOG_BYTES: usize = 4096;
/// Number of log lines to send: more than the warden buffers while the agent is not reading.
const LINES: u32 = 16_384;
const CHUNK: usize = 64 * 1024;

/// Acts as the runner or the compiler. Returns false if `role` names neither.
pub fn serve(role: &str) -> bool {
    match role {
        "confined" => run(),
        "compile" => compile(),
        _ => return false,
    }
    true
}

fn run() {
    if !send(HELLO, &[1, 0, b'x']) || askee_filter::seal::for_task().is_err() || !send(READY, &[]) {
        return;
    }
    // Wait until the compiled code starts to arrive.
    if stdin().lock().read_exact(&mut [0]).is_err() {
        return;
    }
    let mut left = LINES;
    while left > 0 && send(LOG, &[b'x'; MAX_LOG_BYTES]) {
        left -= 1;
    }
}

/// Acts as a compiler. It reads its input as a little-endian u32 and emits that many bytes.
fn compile() {
    let mut header = [0; 8];
    let mut module = [0; 4];
    if stdin().read_exact(&mut header).and_then(|()| stdin().read_exact(&mut module)).is_err() {
        return;
    }
    let mut left = u32::from_le_bytes(module) as usize;
    let mut is_open = stdout().write_all(&header_of(COMPILED, left)).is_ok();
    while is_open && left > 0 {
        let part = left.min(CHUNK);
        is_open = stdout().write_all(&[1; CHUNK][..part]).and_then(|()| stdout().flush()).is_ok();
        left -= part;
    }
}

fn send(kind: u8, payload: &[u8]) -> bool {
    let frame = [&header_of(kind, payload.len())[..], payload].concat();
    stdout().write_all(&frame).and_then(|()| stdout().flush()).is_ok()
}

fn header_of(kind: u8, length: usize) -> [u8; 8] {
    let [a, b, c, d] = (length as u32).to_le_bytes();
    [0x41, 0x4b, 1, kind, a, b, c, d]
}
