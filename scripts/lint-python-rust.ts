/** Runs ruff and mypy on the Python package, and clippy on the Rust code. Needs python3 and cargo. */
import { lintPython, lintRust } from './python-rust.ts'

lintPython()
await lintRust()
