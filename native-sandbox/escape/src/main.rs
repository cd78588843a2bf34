//! Native code that replaces the runner and tries to escape: attempts 19 to 37 of the escape suite.
//!
//! `askee-escape ATTEMPT MODE TOKEN` makes one attempt. Unless the process is killed, it prints
//! `blocked errno N` or `SUCCEEDED …`. MODE says how far the process first seals itself like a
//! runner: `[v8-]full|unsealed|no-filter|not-sealed|none`. `askee-escape list` prints the attempts'
//! names.
//!
//! Every attempt is harmless if it succeeds: it uses signal 0, its own files, or children that exit
//! immediately.

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod attempts;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod call;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod files;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod flood;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod kernel;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod memory;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod processes;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod sockets;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod targets;

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if arguments == ["list"] {
        println!("{}", attempts::names().join("\n"));
        return;
    }
    if let [role] = arguments.as_slice()
        && flood::serve(role)
    {
        return;
    }
    let [name, mode, token] = arguments.as_slice() else { std::process::exit(2) };
    if !targets::set_token(token) {
        std::process::exit(2);
    }
    let Some(attempt) = attempts::find(name) else { std::process::exit(2) };
    let sealed = match mode.as_str() {
        "full" => askee_filter::seal::for_task(),
        "no-filter" => askee_filter::seal::without_filter(),
        "v8-full" => askee_filter::seal::for_v8(),
        "v8-no-filter" => askee_filter::seal::v8_without_filter(),
        _ => Ok(()),
    };
    if let Err(why) = sealed {
        call::print_line(&format!("not sealed: {why}"));
        askee_filter::seal::end(3);
    }
    let line = match attempt() {
        Ok(what) => format!("SUCCEEDED {what}"),
        Err(error) => format!("blocked errno {error}"),
    };
    call::print_line(&line);
    askee_filter::seal::end(0);
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
fn main() {
    println!("not run here: the attempts are written for Linux on x86-64");
}
