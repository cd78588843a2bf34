//! Tests of memory and CPU time limits, including limits that the warden inherits.

use askee_native_tests::*;

const LIMITED: [&str; 4] = ["data-limit", "process-limit", "stack-limit", "rlimits"];

/// Sends a module that cannot be compiled within the limits, and returns the fault's message.
fn fault_of_compiling(mut warden: Warden) -> String {
    warden.send_task(&task(&compile_bomb(), &[], None, &Limits::default()));
    warden.send_task(&frame(GO, &[]));
    let (kind, payload) = warden.outcome();
    let text = String::from_utf8_lossy(&payload).into_owned();
    assert_eq!((kind, payload[0]), (FAULT, 2), "{text}");
    text
}

fn report_of(warden: &mut Warden) -> String {
    String::from_utf8(warden.until(REPORT)).unwrap()
}

#[test]
fn gov_7_a_module_that_compiles_too_slowly_hits_the_cpu_time_limit() {
    let message = fault_of_compiling(Warden::start("compile-cpu-seconds 1"));
    assert!(message.contains("signal 9"), "{message}");
}

#[test]
fn gov_7_a_module_that_needs_too_much_memory_to_compile_hits_the_memory_limit() {
    fault_of_compiling(Warden::start("compile-cpu-seconds 600\ncompile-memory-bytes 67108864"));
}

#[test]
fn sbx_3_reports_an_inherited_limit_and_still_applies_the_others() {
    // This is below the policy's limit, so raising it fails. That must not leave CPU time unlimited.
    let start = |policy| Warden::start_limited("-d 400000", policy);
    let report = report_of(&mut start("compile-cpu-seconds 1"));
    assert!(report.starts_with(r#"{"tier":"contained""#), "{report}");
    for layer in LIMITED {
        assert!(report.contains(&format!(r#"{{"name":"{layer}","state":"enforced""#)), "{layer}: {report}");
    }
    assert!(report.contains(r#""detail":"409600000 bytes, inherited; 536870912 asked for""#), "{report}");
    let message = fault_of_compiling(start("compile-cpu-seconds 1"));
    assert!(message.contains("signal 9"), "{message}");
}

#[test]
fn sbx_3_an_inherited_limit_does_not_change_the_result() {
    let echo = run("(drop (call $input_read (i32.const 0) (i32.const 0) (call $input_size)))
        (call $output_write (i32.const 0) (call $input_size))");
    let mut warden = Warden::start_limited("-d 400000", "");
    warden.send_task(&task(&echo, &[5, 6], None, &Limits::default()));
    warden.send_task(&frame(GO, &[]));
    assert_eq!(result(&warden.outcome()), (0, 0, vec![5, 6]));
}

#[test]
fn wsm_1_refuses_a_low_stack_limit_at_every_tier() {
    for policy in ["", "tier process"] {
        let mut warden = Warden::start_limited("-s 8192", policy);
        warden.send(&frame(KILL, &[]));
        let (kind, payload) = warden.outcome();
        let message = String::from_utf8_lossy(&payload);
        assert_eq!(kind, REFUSED, "{message}");
        assert!(message.starts_with("start: ") && message.contains("8388608"), "{message}");
    }
}

/// `--probe` must give its runner a control page. Otherwise the runner exits at once, and the probe
/// wrongly reports layers as missing.
#[test]
fn sbx_3_probe_always_reports_the_same_tier_as_a_real_session() {
    let report = report_of(&mut Warden::start("cpu-percent 50"));
    let tier = |text: &str| text.split(',').next().unwrap_or_default().to_owned();
    for _ in 0..10 {
        let probe = std::process::Command::new(program("askee-warden")).arg("--probe").output().unwrap();
        assert_eq!(tier(&String::from_utf8_lossy(&probe.stdout)), tier(&report));
    }
}
