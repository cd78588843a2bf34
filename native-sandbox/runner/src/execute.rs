//! Loads one module, runs its tasks one after another, and reports their outcomes.

use crate::control::Control;
use crate::fault::{Fault, FaultCode};
use crate::frames::{self, CHECKPOINT, COMPILED, GO, HELLO, INPUT, LOAD, READY, RESULT};
use crate::host::{self, Counters, Host};
use crate::shared::SharedReader;
use crate::state::{self, Words};
use crate::task::Task;
use crate::traps::{self, TrapCode};
use crate::{Mode, engine, seal};
use std::io::{Read, stdin};
use wasmtime::{Engine, Instance, Memory, Module, Store, StoreLimitsBuilder, Trap, TypedFunc};

/// An instrumented module sets its global `askee_stack` to this value when `memory.grow` fails
/// because the host is out of memory.
const HOST_SHORTAGE: i32 = i32::MIN;

enum Entry {
    Run(TypedFunc<(), ()>),
    Step(TypedFunc<(), i32>),
}

/// An instantiated task that is ready to run.
struct Loaded {
    store: Store<Host>,
    memory: Memory,
    counters: Counters,
    /// Accessors for the task's saved state. `None` if the module cannot be checkpointed.
    words: Option<Words>,
    entry: Entry,
}

/// Outcome of instantiation. A trap while initializing memory or tables counts as the task's
/// result.
enum Start {
    Loaded(Box<Loaded>),
    Trapped(TrapCode),
}

/// How a task ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Result,
    Checkpoint,
}

pub fn serve(mode: Mode) -> i32 {
    if let Err(fault) = serve_one(mode) {
        fault.send();
    }
    // Exit directly, because the threads of direct mode may block forever.
    seal::end(0)
}

fn serve_one(mode: Mode) -> Result<(), Fault> {
    let failed = |text: String| Fault::new(FaultCode::Engine, text);
    let engine = engine::create().map_err(failed)?;
    Engine::tls_eager_initialize();
    let mut control = match mode {
        Mode::Confined => Some(Control::of_warden().map_err(failed)?),
        Mode::Direct => None,
    };
    #[cfg(target_os = "macos")]
    if mode == Mode::Confined {
        seal::into_sandbox().map_err(failed)?;
    }
    frames::write(HELLO, &[&engine::hello(&engine)]);
    let module = match mode {
        Mode::Confined => {
            let (_, compiled) = frames::read(&[COMPILED])?;
            // SAFETY: the warden passes only code that its own compiler child produced or that
            // carries the agent's MAC.
            let module = unsafe { Module::deserialize(&engine, &compiled) };
            Some(module.map_err(|error| failed(format!("{error:#}")))?)
        }
        Mode::Direct => None,
    };
    let (_, load) = frames::read(&[LOAD])?;
    let task = Task::parse(load)?;
    let module = match module {
        Some(module) => module,
        None => Module::new(&engine, &task.module)
            .map_err(|error| Fault::new(FaultCode::Module, format!("{error:#}")))?,
    };
    let mut first = Some(load_module(&engine, &module, &task)?);
    if mode == Mode::Confined {
        seal::for_task().map_err(failed)?;
        frames::write(READY, &[]);
    }
    loop {
        let (_, input) = frames::read(&[INPUT])?;
        // The previous task's memory, tables and globals were dropped with its instance.
        let start = match first.take() {
            Some(start) => start,
            None => load_module(&engine, &module, &task)?,
        };
        match start {
            Start::Trapped(code) => {
                frames::read(&[GO])?;
                send_result(code as u8, 0, &[]);
            }
            Start::Loaded(mut loaded) => {
                let stop_at = read_until_go(&mut loaded)?;
                let host = loaded.store.data_mut();
                (host.input, host.control) = (input, Some(control.take().unwrap_or_else(Control::of_threads)));
                if run(&mut loaded, &task, stop_at, mode)? == Ending::Checkpoint {
                    return Ok(());
                }
                control = loaded.store.into_data().control;
            }
        }
        // Without a warden, a thread owns stdin by now.
        if mode == Mode::Direct {
            return Ok(());
        }
    }
}

fn load_module(engine: &Engine, module: &Module, task: &Task) -> Result<Start, Fault> {
    let wrong = |text: String| Fault::new(FaultCode::Module, text);
    let host = Host {
        input: Vec::new(),
        shared: SharedReader::default(),
        output: Vec::new(),
        output_limit: task.output_bytes,
        log_left: task.log_bytes,
        fuel_limit: task.fuel,
        memory: None,
        counters: None,
        control: None,
        limits: StoreLimitsBuilder::new().memory_size(task.memory_bytes as usize).build(),
    };
    let mut store = Store::new(engine, host);
    store.limiter(|host| &mut host.limits);
    let imports = host::imports(&mut store, module).map_err(wrong)?;
    let instance = match Instance::new(&mut store, module, &imports) {
        Ok(instance) => instance,
        Err(error) if error.is::<Trap>() => {
            let code = traps::code_of(&error, &task.module);
            return code.map(Start::Trapped).ok_or_else(|| Fault::new(FaultCode::Engine, format!("{error:#}")));
        }
        // The module compiled and its imports are valid, so the only remaining cause is a failed
        // allocation.
        Err(error) => return Err(Fault::memory(format!("{error:#}"))),
    };
    let memory = instance.get_memory(&mut store, "memory").ok_or_else(|| wrong("expected a memory".to_owned()))?;
    let mut global = |name: &str| {
        instance.get_global(&mut store, name).ok_or_else(|| wrong(format!("expected a global {name}")))
    };
    let reserve = global("askee_fuel_reserve").ok();
    let counters = Counters { fuel: global("askee_fuel")?, reserve, stack: global("askee_stack")? };
    let words = Words::find(&mut store, &instance, task.state_words);
    let entry = match instance.get_typed_func::<(), ()>(&mut store, "run") {
        Ok(run) => Entry::Run(run),
        Err(_) => Entry::Step(
            instance
                .get_typed_func::<(), i32>(&mut store, "step")
                .map_err(|error| wrong(format!("expected run or step: {error:#}")))?,
        ),
    };
    let fuel = i64::try_from(task.fuel).map_err(|_| wrong("expected fuel below 2^63".to_owned()))?;
    host::set_fuel(&mut store, counters, fuel).map_err(wrong)?;
    (store.data_mut().memory, store.data_mut().counters) = (Some(memory), Some(counters));
    Ok(Start::Loaded(Box::new(Loaded { store, memory, counters, words, entry })))
}

/// Reads frames up to GO, and restores a checkpoint if one is sent. Returns the amount of used fuel
/// at which the task must stop, if GO specifies one.
fn read_until_go(loaded: &mut Loaded) -> Result<Option<u64>, Fault> {
    let (kind, mut length) = frames::read_header(&[CHECKPOINT, GO]);
    if kind == CHECKPOINT {
        let bad = |text: &str| Fault::new(FaultCode::BadCheckpoint, text);
        let words = loaded.words.as_ref().ok_or_else(|| bad("this module has no checkpoints"))?;
        let mut state = stdin().lock().take(length as u64);
        state::restore(&mut loaded.store, words, loaded.counters, loaded.memory, &mut state)?;
        if state.limit() > 0 {
            return Err(bad("expected no bytes after the state"));
        }
        drop(state);
        (_, length) = frames::read_header(&[GO]);
    }
    Ok(stop_at_of(frames::read_payload(length)?))
}

fn stop_at_of(go: Vec<u8>) -> Option<u64> {
    go.try_into().ok().map(u64::from_le_bytes)
}

fn run(loaded: &mut Loaded, task: &Task, mut stop_at: Option<u64>, mode: Mode) -> Result<Ending, Fault> {
    let ended = loop {
        match drive(loaded, stop_at) {
            // Without a warden, a thread owns stdin by now.
            Ok(Stop::Due) if mode == Mode::Confined => {
                stop_at = stop_at_of(frames::read(&[GO])?.1);
                // A checkpoint does not identify the shared data, so it may be another image from now on.
                loaded.store.data_mut().shared = SharedReader::default();
            }
            Ok(Stop::Due | Stop::Suspended) => return Ok(Ending::Checkpoint),
            Ok(Stop::Finished) => break None,
            Err(error) => break Some(error),
        }
    };
    let code = end_code(loaded, ended, &task.module)?;
    let fuel = host::fuel_used(&mut loaded.store);
    send_result(code, fuel, &loaded.store.data().output);
    Ok(Ending::Result)
}

/// Why a task stopped without a trap.
enum Stop {
    Finished,
    /// The task sent a checkpoint, because it reached the requested fuel or was asked to suspend.
    Due,
    Suspended,
}

fn drive(loaded: &mut Loaded, mut stop_at: Option<u64>) -> Result<Stop, wasmtime::Error> {
    let step = match &loaded.entry {
        Entry::Run(run) => return run.call(&mut loaded.store, ()).map(|()| Stop::Finished),
        Entry::Step(step) => step.clone(),
    };
    loop {
        if step.call(&mut loaded.store, ())? == 0 {
            return Ok(Stop::Finished);
        }
        host::progress(&mut loaded.store);
        // Like SUSPEND, `stop_at` applies once, so that an oversized state is not retried at every
        // step.
        let is_due = stop_at.take_if(|fuel| host::fuel_used(&mut loaded.store) >= *fuel).is_some();
        let control = loaded.store.data_mut().control.as_mut();
        let is_suspended = control.is_some_and(Control::is_suspended);
        if let (true, Some(words)) = (is_suspended || is_due, &loaded.words)
            && state::write(&mut loaded.store, words, loaded.memory)?
        {
            return Ok(if is_suspended { Stop::Suspended } else { Stop::Due });
        }
    }
}

/// Returns the task's trap code, or 0 if it did not trap. If the task's counters show that it ran
/// out of fuel or stack, that cause takes precedence over the engine's error.
fn end_code(loaded: &mut Loaded, error: Option<wasmtime::Error>, module: &[u8]) -> Result<u8, Fault> {
    let stack = loaded.counters.stack.get(&mut loaded.store).i32().unwrap_or(0);
    if stack == HOST_SHORTAGE {
        return Err(Fault::memory("this machine could not grow the memory"));
    }
    let trap = match &error {
        None => 0,
        Some(error) if error.is::<std::collections::TryReserveError>() => {
            return Err(Fault::memory("this machine has no room for the output or the shared data"));
        }
        Some(error) => match traps::code_of(error, module) {
            Some(code) => code as u8,
            None => return Err(Fault::new(FaultCode::Engine, format!("{error:#}"))),
        },
    };
    if loaded.counters.fuel_left(&mut loaded.store) < 0 {
        return Ok(TrapCode::OutOfFuel as u8);
    }
    Ok(if stack < 0 { TrapCode::StackOverflow as u8 } else { trap })
}

fn send_result(code: u8, fuel: u64, output: &[u8]) {
    frames::write(RESULT, &[&[code], &fuel.to_le_bytes(), &[0; 16], output]);
}
