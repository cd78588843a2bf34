//! Reads a process's memory usage from /proc. It uses the values in KiB, not those in pages,
//! because page sizes vary. A process that has exited uses 0 bytes.

use std::fs;

/// Returns the size of a process's resident memory plus its page tables. A process can grow its
/// page tables to hundreds of megabytes by reading scattered addresses.
pub fn used_bytes(pid: i32) -> u64 {
    let status = status_of(pid);
    bytes_of(&status, "VmRSS:") + bytes_of(&status, "VmPTE:")
}

pub fn peak_bytes(pid: i32) -> u64 {
    bytes_of(&status_of(pid), "VmHWM:")
}

fn status_of(pid: i32) -> String {
    fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default()
}

fn bytes_of(status: &str, field: &str) -> u64 {
    let line = status.lines().find_map(|line| line.strip_prefix(field));
    let kib = line.and_then(|line| line.trim().strip_suffix(" kB")?.parse::<u64>().ok());
    kib.unwrap_or(0) * 1024
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gov_7_page_tables_count_as_memory() {
        let own = std::process::id() as i32;
        let status = status_of(own);
        assert!(bytes_of(&status, "VmPTE:") > 0);
        assert!(used_bytes(own) > bytes_of(&status, "VmRSS:") / 2);
        assert_eq!(bytes_of("VmRSS:\t 3 kB\nVmPTE:\t 4 kB\n", "VmPTE:"), 4096);
    }

    #[test]
    fn gov_7_counts_touched_memory_and_reports_zero_for_a_missing_process() {
        const TAKEN: usize = 32 << 20;
        let own = std::process::id() as i32;
        let taken = std::hint::black_box(vec![1u8; TAKEN]);
        let resident = used_bytes(own);
        assert!(resident >= TAKEN as u64 && peak_bytes(own) >= TAKEN as u64, "{resident}");
        drop(taken);
        assert_eq!((used_bytes(i32::MAX), peak_bytes(i32::MAX)), (0, 0));
    }
}
