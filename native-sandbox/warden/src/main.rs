//! The warden: runs tasks in a process that is confined by every mechanism the operating system offers. See
//! PROTOCOL.md.

#[cfg_attr(not(feature = "kept-modules"), path = "no_cache.rs")]
mod cache;
mod frames;
mod platform;
mod policy;
mod report;
mod session;

use std::process::exit;

const USAGE: &str = "usage: askee-warden [--probe | --version]\nWithout an argument it speaks PROTOCOL.md on standard input and output.";

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.first().map(String::as_str) {
        None => exit(platform::run()),
        Some("--probe") => println!("{}", platform::probe().to_json()),
        Some("--version") => println!("askee-warden {}", env!("CARGO_PKG_VERSION")),
        // Printed if an escape attempt manages to execute a file that was listed as read-only.
        #[cfg(feature = "escape")]
        Some("--executed") => println!("SUCCEEDED executed a listed file"),
        #[cfg(feature = "escape")]
        Some("--escape-test") => exit(platform::escape_test(&arguments[1..])),
        Some(_) => {
            eprintln!("{USAGE}");
            exit(2);
        }
    }
}
