//! Signals to a running task: timer ticks, and requests to stop between two steps.
//!
//! Under a warden, the runner reads these signals from a shared page that only the warden can
//! write, and so needs no system call or clock. Without a warden, two threads provide the signals.

use crate::frames::{self, DATA};
use crate::shared;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

const TICK: Duration = Duration::from_millis(100);

pub struct Control {
    ticks: &'static AtomicU32,
    suspend: &'static AtomicU32,
    last_tick: u32,
    is_asked: bool,
}

impl Control {
    /// Maps the warden's control page from descriptor 3.
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    pub fn of_warden() -> Result<Self, String> {
        use std::ffi::{c_int, c_void};
        use std::fs::File;
        use std::os::fd::FromRawFd;
        const PLACE: c_int = 3;
        unsafe extern "C" {
            fn mmap(
                at: *mut c_void,
                length: usize,
                prot: c_int,
                flags: c_int,
                fd: c_int,
                offset: i64,
            ) -> *mut c_void;
        }
        // SAFETY: creates a new read-only mapping. It is shared, so the warden's writes are
        // visible.
        let page = unsafe { mmap(std::ptr::null_mut(), 4096, 1, 1, PLACE, 0) };
        if page as isize == -1 {
            return Err(format!("the control page: {}", std::io::Error::last_os_error()));
        }
        // SAFETY: the warden passed this descriptor, and nothing else uses it.
        drop(unsafe { File::from_raw_fd(PLACE) });
        let page = page.cast::<u32>();
        // SAFETY: mapped until the process ends, aligned, and only ever loaded from.
        let (ticks, suspend) = unsafe { (AtomicU32::from_ptr(page), AtomicU32::from_ptr(page.add(1))) };
        Ok(Self { ticks, suspend, last_tick: 0, is_asked: false })
    }

    /// Maps the warden's control page. The page's handle is the runner's second command-line
    /// argument.
    #[cfg(target_os = "windows")]
    pub fn of_warden() -> Result<Self, String> {
        use std::ffi::c_void;
        use std::os::windows::io::{FromRawHandle, OwnedHandle};
        const FILE_MAP_READ: u32 = 4;
        #[link(name = "kernel32")]
        unsafe extern "system" {
            fn MapViewOfFile(mapping: *mut c_void, access: u32, high: u32, low: u32, size: usize) -> *mut c_void;
        }
        let number = std::env::args().nth(2).and_then(|text| text.parse::<usize>().ok());
        let mapping = number.ok_or("expected the number of the control page's handle")? as *mut c_void;
        // SAFETY: a new mapping for reading; fails when the number is not that of such a handle.
        let page = unsafe { MapViewOfFile(mapping, FILE_MAP_READ, 0, 0, 4096) };
        if page.is_null() {
            return Err(format!("the control page: {}", std::io::Error::last_os_error()));
        }
        // SAFETY: the warden passed this handle, and nothing else uses it.
        drop(unsafe { OwnedHandle::from_raw_handle(mapping) });
        let page = page.cast::<u32>();
        // SAFETY: mapped until the process ends, aligned, and only ever loaded from.
        let (ticks, suspend) = unsafe { (AtomicU32::from_ptr(page), AtomicU32::from_ptr(page.add(1))) };
        Ok(Self { ticks, suspend, last_tick: 0, is_asked: false })
    }

    /// Provides timer ticks and stop requests when there is no warden. One thread counts ticks.
    /// Another reads SUSPEND and DATA frames from stdin, and ends the process at end of file.
    pub fn of_threads() -> Self {
        static TICKS: AtomicU32 = AtomicU32::new(0);
        static SUSPEND: AtomicU32 = AtomicU32::new(0);
        std::thread::spawn(|| {
            loop {
                std::thread::sleep(TICK);
                TICKS.fetch_add(1, Ordering::Relaxed);
            }
        });
        let data = shared::forward();
        std::thread::spawn(move || {
            while let Ok((kind, payload)) = frames::read(&[frames::SUSPEND, DATA]) {
                if kind == frames::SUSPEND {
                    SUSPEND.store(1, Ordering::Relaxed);
                } else if data.send(payload).is_err() {
                    break;
                }
            }
            std::process::exit(0);
        });
        Self { ticks: &TICKS, suspend: &SUSPEND, last_tick: 0, is_asked: false }
    }

    /// Whether 100 ms have passed since this last returned true.
    pub fn is_time(&mut self) -> bool {
        let tick = self.ticks.load(Ordering::Relaxed);
        let is_time = tick != self.last_tick;
        self.last_tick = tick;
        is_time
    }

    /// Whether a SUSPEND request has arrived since the last call.
    pub fn is_suspended(&mut self) -> bool {
        let is_new = !self.is_asked && self.suspend.load(Ordering::Relaxed) != 0;
        self.is_asked |= is_new;
        is_new
    }
}
