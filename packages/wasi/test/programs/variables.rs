use std::env;

fn main() {
    unsafe { env::remove_var("REMOVED") };
    unsafe { env::set_var("OWN", "1") };
    for name in ["SENT", "SEN", "UNSENT", "REMOVED", "OWN", "RUST_LOG"] {
        print!("{} ", env::var(name).unwrap_or("-".into()));
    }
}
