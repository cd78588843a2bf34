//! The differences between confining V8 and wasmtime.

use super::confine::Step;
use super::rlimits::ResourceLimits;
use super::sys;
use crate::policy::{Policy, Profile};
use crate::report::Layer;
use askee_filter::Instruction;
use std::ffi::CStr;

/// V8 maps this much writable memory for generated code at start-up. The mapping counts towards
/// RLIMIT_DATA even if V8 never touches it.
const V8_CODE_RANGE: u64 = 512 * 1024 * 1024;
/// Containment layers that apply to wasmtime's runner but not to V8's, each with the reason.
const V8_LACKS: [(&str, &str); 4] = [
    ("no-new-code", "V8 makes code while a task runs"),
    ("compiling-apart", "V8 compiles in the task's own process"),
    ("one-thread", "V8 compiles and collects garbage in threads of its own"),
    ("no-clock", "Node reads the clock"),
];

impl Profile {
    /// Returns the seccomp filter that applies while the runner starts.
    pub fn loader(self) -> Vec<Instruction> {
        match self {
            Self::Wasmtime => askee_filter::loader(),
            Self::V8 => askee_filter::v8_loader(),
        }
    }

    /// The runner's environment variables. For V8 they point the dynamic loader to /lib. They also
    /// limit Node to one malloc arena and one libuv thread, which saves memory and keeps the
    /// allocator from reading /proc. Finally they override the path of OpenSSL's configuration
    /// file, because Node does not start if Landlock denies access to that file.
    pub fn environment(self) -> &'static [&'static CStr] {
        match self {
            Self::Wasmtime => &[],
            Self::V8 => &[
                c"LD_LIBRARY_PATH=/lib",
                c"MALLOC_ARENA_MAX=1",
                c"UV_THREADPOOL_SIZE=1",
                c"OPENSSL_CONF=/nonexistent",
            ],
        }
    }

    /// The name under which the containment report lists `step`. V8's root file system is not
    /// empty, so that step is called `listed-root` for V8.
    pub fn layer_of(self, step: Step) -> &'static str {
        match (step, self) {
            (Step::EmptyRoot, Self::V8) => "listed-root",
            _ => step.layer(),
        }
    }

    /// The containment layers that the runner applies when it seals itself. The warden cannot
    /// observe them, and reports each layer as enforced if the kernel supports it. That is safe
    /// because the runner starts no task if it fails to apply a supported layer
    /// (`askee_filter::seal`).
    pub fn sealed_layers(self) -> Vec<Layer> {
        let has = |option: i32| sys::prctl_set(option, 0, 0).is_ok();
        match self {
            Self::Wasmtime => vec![
                Layer::enforced(
                    "no-new-code",
                    match has(sys::PR_GET_MDWE) {
                        true => "the last filter, and PR_SET_MDWE",
                        false => "the last filter alone: no PR_SET_MDWE before Linux 6.3",
                    },
                ),
                Layer::enforced("compiling-apart", "in a confined process of its own"),
                match sys::can_read_tsc_mode() {
                    Ok(()) => Layer::enforced("no-clock", "no call tells the time, rdtsc faults"),
                    Err(reason) => Layer::missing(
                        "no-clock",
                        format!("no call tells the time, but the processor may: {reason}"),
                    ),
                },
            ],
            Self::V8 => V8_LACKS.map(|(name, reason)| Layer::missing(name, reason)).to_vec(),
        }
    }
}

impl Policy {
    /// The runner's command line, including the program name.
    pub fn runner_arguments(&self) -> Vec<&str> {
        match self.profile {
            Profile::Wasmtime => vec!["askee-runner", "confined"],
            Profile::V8 => std::iter::once("node").chain(self.arguments.iter().map(String::as_str)).collect(),
        }
    }

    pub fn runner_limits(&self) -> ResourceLimits {
        let (memory_bytes, threads) = match self.profile {
            Profile::Wasmtime => (self.memory_bytes, 0),
            Profile::V8 => (self.memory_bytes + V8_CODE_RANGE, u64::from(self.pids)),
        };
        ResourceLimits { memory_bytes, cpu_seconds: None, threads }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sbx_3_reports_the_layers_that_v8_lacks_as_missing() {
        let lacks = Profile::V8.sealed_layers();
        assert!(lacks.len() == 4 && lacks.iter().all(|layer| !layer.is_enforced()));
        let names = |profile: Profile| profile.sealed_layers().iter().map(|layer| layer.name).collect::<Vec<_>>();
        assert!(names(Profile::Wasmtime).iter().all(|name| names(Profile::V8).contains(name)));
        assert_eq!(Profile::V8.layer_of(Step::EmptyRoot), "listed-root");
        assert_eq!(Profile::Wasmtime.layer_of(Step::EmptyRoot), "empty-root");
        assert_eq!(Profile::V8.layer_of(Step::Seccomp), "seccomp");
    }

    #[test]
    fn gov_7_v8_limits_allow_the_configured_threads_and_the_code_range() {
        let policy = Policy { profile: Profile::V8, pids: 8, memory_bytes: 1 << 28, ..Policy::default() };
        let bounds = policy.runner_limits();
        assert_eq!((bounds.threads, bounds.memory_bytes), (8, (1 << 28) + V8_CODE_RANGE));
        assert_eq!(Policy::default().runner_limits().threads, 0);
        let policy = Policy { arguments: vec!["/runner/main.cjs".to_owned()], ..policy };
        assert_eq!(policy.runner_arguments(), ["node", "/runner/main.cjs"]);
    }
}
