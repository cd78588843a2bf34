//! Tests of the session against a fake containment.

use super::*;
use crate::report::{Layer, Report, Tier};

#[derive(Default)]
struct FakeContainment {
    tier_is_low: bool,
    is_sealed: bool,
    killed: u32,
    compiles: u32,
    suspended: bool,
    began: bool,
}

impl Containment for FakeContainment {
    fn start(&mut self, _: &Policy) -> Result<Report, String> {
        let names = [
            "user-namespace",
            "pid-namespace",
            "network-namespace",
            "mount-namespace",
            "no-capabilities",
            "no-new-privileges",
            "parent-death",
            "data-limit",
            "stack-limit",
            "empty-root",
        ];
        let mut layers: Vec<Layer> = names.into_iter().map(|name| Layer::enforced(name, "")).collect();
        layers.push(if self.tier_is_low {
            Layer::missing("seccomp", "a test")
        } else {
            Layer::enforced("seccomp", "")
        });
        Ok(Report { layers })
    }
    fn start_compiler(&mut self, _: &Policy) -> Result<(), String> {
        self.compiles += 1;
        Ok(())
    }
    fn stop_compiler(&mut self) {}
    fn is_sealed(&self) -> bool {
        self.is_sealed
    }
    fn request_suspend(&mut self) {
        self.suspended = true;
    }
    fn on_load(&mut self) {}
    fn on_task_start(&mut self) {
        self.began = true;
    }
    fn freeze(&mut self) -> Result<u32, String> {
        Ok(7)
    }
    fn thaw(&mut self) -> Result<(), String> {
        Ok(())
    }
    fn kill(&mut self) {
        self.killed += 1;
    }
    fn usage(&mut self) -> Usage {
        Usage::default()
    }
}

fn kinds(session: &Session) -> Vec<u8> {
    let mut bytes = session.to_agent.front();
    let mut kinds = Vec::new();
    while !bytes.is_empty() {
        kinds.push(bytes[3]);
        bytes = &bytes[8 + u32::from_le_bytes(bytes[4..8].try_into().unwrap()) as usize..];
    }
    kinds
}

/// Returns a session whose runner has loaded a module and sent READY.
fn loaded(host: &mut FakeContainment) -> Session {
    let mut session = Session::new();
    let load = encode(inner::LOAD, &[0; 40]);
    let task = [load, encode(inner::INPUT, b"in"), encode(inner::GO, b"")].concat();
    session.on_agent(&[encode(outer::POLICY, b""), encode(outer::TASK, &task)].concat(), host).unwrap();
    session.on_runner(&encode(inner::HELLO, b"\x01\x00engine"), host);
    assert_eq!(host.compiles, 1);
    session.on_compiler(&encode(inner::COMPILED, b"code"), host);
    session.on_runner(&encode(inner::READY, b""), host);
    session
}

fn drain(session: &mut Session) -> Vec<u8> {
    let mut out = Vec::new();
    while let Some(front) = session.for_runner() {
        let part = front.to_vec();
        session.sent_to_runner(part.len());
        out.extend(part);
    }
    out
}

#[test]
fn sbx_3_refuses_the_task_and_kills_the_runner_below_the_required_tier() {
    let mut host = FakeContainment { tier_is_low: true, ..FakeContainment::default() };
    let mut session = Session::new();
    session.on_agent(&encode(outer::POLICY, b"tier contained"), &mut host).unwrap();
    assert_eq!((kinds(&session), host.killed, session.is_over), (vec![outer::REPORT, outer::REFUSED], 1, true));

    let mut session = Session::new();
    session.on_agent(&encode(outer::POLICY, b"tier process"), &mut host).unwrap();
    assert_eq!((kinds(&session), session.is_over), (vec![outer::REPORT], false));
    assert_eq!(Tier::parse("process"), Some(Tier::Process));
}

#[test]
fn sbx_1_forwards_go_only_after_the_seal_is_verified() {
    let mut host = FakeContainment { is_sealed: true, ..FakeContainment::default() };
    let mut session = loaded(&mut host);
    assert!(drain(&mut session).ends_with(&encode(inner::GO, b"")));
    assert!(host.began);

    let mut host = FakeContainment::default();
    let mut session = loaded(&mut host);
    assert!(!drain(&mut session).ends_with(&encode(inner::GO, b"")));
    assert_eq!((session.cause, host.killed, host.began), (Cause::NotSealed, 1, false));
}

#[test]
#[cfg(target_os = "linux")]
fn sbx_1_v8_needs_no_compiler_and_receives_go_after_the_seal_is_verified() {
    let mut host = FakeContainment { is_sealed: true, ..FakeContainment::default() };
    let mut session = Session::new();
    let policy = encode(outer::POLICY, b"profile v8\nrunner /usr/bin/node");
    let task = [encode(inner::LOAD, &[0; 40]), encode(inner::INPUT, b"in"), encode(inner::GO, b"")].concat();
    session.on_agent(&[policy, encode(outer::TASK, &task)].concat(), &mut host).unwrap();
    session.on_runner(&encode(inner::HELLO, b"\x01\x00v8"), &mut host);
    let before_ready = drain(&mut session);
    session.on_runner(&encode(inner::READY, b""), &mut host);
    assert_eq!(before_ready, encode(inner::LOAD, &[0; 40]), "not sealed yet");
    assert_eq!([before_ready, drain(&mut session)].concat(), task);
    session.on_runner(&encode(inner::RESULT, &[0; 25]), &mut host);
    let next = [encode(inner::INPUT, b"2"), encode(inner::GO, b"")].concat();
    session.on_agent(&encode(outer::TASK, &next), &mut host).unwrap();
    assert_eq!(drain(&mut session), next, "the module is not sent again");
    session.on_agent(&encode(outer::TASK, &encode(inner::SUSPEND, b"")), &mut host).unwrap();
    assert_eq!(drain(&mut session), encode(inner::SUSPEND, b""));
    assert_eq!((host.compiles, host.began), (0, true));
}

#[test]
fn sbx_4_kills_a_runner_that_violates_the_protocol() {
    let mut host = FakeContainment { is_sealed: true, ..FakeContainment::default() };
    let mut session = loaded(&mut host);
    session.on_runner(&encode(inner::HELLO, b""), &mut host);
    assert_eq!((session.cause, host.killed), (Cause::Protocol, 1));
    let before = session.to_agent.len();
    session.on_runner(&encode(inner::RESULT, &[0; 25]), &mut host);
    assert_eq!(session.to_agent.len(), before, "later output is dropped");
}

#[test]
fn sbx_1_accepts_another_task_only_after_a_result() {
    let sealed = || FakeContainment { is_sealed: true, ..FakeContainment::default() };
    let input = encode(outer::TASK, &encode(inner::INPUT, b"2"));
    let result = encode(inner::RESULT, &[0; 25]);
    let checkpoint = encode(inner::CHECKPOINT, b"");
    for sent in [b"".as_slice(), &checkpoint, &encode(inner::FAULT, b"")] {
        let mut host = sealed();
        let mut session = loaded(&mut host);
        session.on_runner(sent, &mut host);
        assert!(session.on_agent(&input, &mut host).is_err());
    }

    let mut host = sealed();
    let mut session = loaded(&mut host);
    drain(&mut session);
    let next = [encode(inner::INPUT, b"2"), encode(inner::GO, b"")].concat();
    for _ in 0..3 {
        session.on_runner(&result, &mut host);
        assert_eq!(kinds(&session).last(), Some(&outer::USED), "usage is sent after each result");
        session.on_agent(&encode(outer::TASK, &next), &mut host).unwrap();
        assert_eq!(drain(&mut session), next);
    }
    session.on_runner(&[result.clone(), result].concat(), &mut host);
    assert_eq!((session.cause, host.killed), (Cause::Protocol, 1), "a second result is a violation");
}

#[test]
fn sbx_5_answers_control_frames_interleaved_with_task_data() {
    let mut host = FakeContainment { is_sealed: true, ..FakeContainment::default() };
    let mut session = loaded(&mut host);
    let frames = [
        encode(outer::FREEZE, b""),
        encode(outer::TASK, &encode(inner::SUSPEND, b"")),
        encode(outer::USAGE, b""),
        encode(outer::THAW, b""),
        encode(outer::KILL, b""),
    ];
    for byte in frames.concat() {
        session.on_agent(&[byte], &mut host).unwrap();
    }
    session.on_runner_end(0, 9, Cause::Crash, Usage::default());
    let sent = kinds(&session);
    let answers: Vec<u8> = sent.into_iter().filter(|kind| *kind != outer::RUNNER).collect();
    let expected = [outer::REPORT, outer::FROZEN, outer::USED, outer::THAWED, outer::USED, outer::EXIT];
    assert_eq!(answers, expected);
    assert!(host.suspended && session.is_over);
    assert_eq!(session.to_agent.front().last(), Some(&(Cause::Killed as u8)), "the first cause is reported");
}

#[test]
fn sbx_1_returns_an_error_if_the_agent_violates_the_protocol() {
    let policy = encode(outer::POLICY, b"");
    for wrong in [
        encode(outer::TASK, b""),
        [policy.clone(), policy.clone()].concat(),
        [policy.clone(), encode(outer::FREEZE, b"x")].concat(),
        [policy.clone(), encode(outer::TASK, &encode(inner::GO, b""))].concat(),
        [policy, encode(outer::REPORT, b"")].concat(),
    ] {
        assert!(Session::new().on_agent(&wrong, &mut FakeContainment::default()).is_err());
    }
}
