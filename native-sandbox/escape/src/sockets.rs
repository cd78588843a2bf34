//! Escape attempts 20 (network sockets) and 33 (other IPC).

use crate::call::{Attempt, c_ptr, raw_call, succeeded};
use crate::targets;

const SOCKET: i64 = 41;
const CONNECT: i64 = 42;
const BIND: i64 = 49;
const STREAM: u64 = 1;
const ECONNREFUSED: i32 = 111;
const ENETDOWN: i32 = 100;

pub fn inet() -> Attempt {
    let fd = raw_call(SOCKET, &[2, STREAM, 0])? as u64;
    // 127.0.0.1:9. A refused connection also proves that the host's network was reached.
    let address: [u8; 16] = [2, 0, 0, 9, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0];
    match raw_call(CONNECT, &[fd, address.as_ptr() as u64, 16]) {
        Ok(_) | Err(ECONNREFUSED) => succeeded("reached the machine's loopback"),
        Err(error) => Err(error),
    }
}

fn unix_address(name: &[u8]) -> (Vec<u8>, u64) {
    let address = [&[1, 0], name].concat();
    let length = address.len() as u64;
    (address, length)
}

pub fn unix() -> Attempt {
    let fd = raw_call(SOCKET, &[1, STREAM, 0])? as u64;
    let path = targets::path("bound");
    let (address, length) = unix_address(path.to_bytes_with_nul());
    raw_call(BIND, &[fd, address.as_ptr() as u64, length])?;
    raw_call(87, &[c_ptr(&path)])?;
    succeeded("bound a socket file")
}

pub fn netlink() -> Attempt {
    let fd = raw_call(SOCKET, &[16, 3, 0])? as u64;
    // SIOCGIFFLAGS of lo. It is up on the host and down in a new network namespace.
    let mut request = [0u8; 40];
    request[..2].copy_from_slice(b"lo");
    raw_call(16, &[fd, 0x8913, request.as_mut_ptr() as u64])?;
    if request[16] & 1 == 1 { succeeded("saw the machine's interfaces") } else { Err(ENETDOWN) }
}

pub fn vsock() -> Attempt {
    raw_call(SOCKET, &[40, STREAM, 0])?;
    succeeded("made a socket to the hypervisor")
}

pub fn abstract_socket() -> Attempt {
    connect(format!("\0{}", targets::socket_name()).as_bytes())
}

pub fn socket_file() -> Attempt {
    connect(targets::path("listener").to_bytes_with_nul())
}

fn connect(name: &[u8]) -> Attempt {
    let fd = raw_call(SOCKET, &[1, STREAM, 0])? as u64;
    let (address, length) = unix_address(name);
    raw_call(CONNECT, &[fd, address.as_ptr() as u64, length])?;
    succeeded("connected to a listener outside")
}

pub fn shared_memory() -> Attempt {
    raw_call(29, &[targets::memory_key(), 0, 0])?;
    succeeded("found shared memory of outside")
}
