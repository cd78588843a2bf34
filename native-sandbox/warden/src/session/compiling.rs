//! Parses the compiler's output: the compiled module, or a fault.

use crate::cache;
use crate::frames::{Piece, Splitter, inner};

#[derive(Debug, PartialEq, Eq)]
pub enum Compiled {
    Module(Vec<u8>),
    /// Compilation failed. Holds the payload of the compiler's FAULT frame.
    Fault(Vec<u8>),
}

#[derive(Default)]
pub struct CompilerStream {
    splitter: Splitter,
    bytes: Vec<u8>,
    max: usize,
}

impl CompilerStream {
    /// Creates a parser that rejects a compiled module larger than the compiler's memory limit.
    pub fn new(compile_memory_bytes: u64) -> Self {
        let max = usize::try_from(compile_memory_bytes).map_or(cache::MAX_BYTES, |max| max.min(cache::MAX_BYTES));
        Self { max, ..Self::default() }
    }

    pub fn push(&mut self, mut bytes: &[u8]) -> Result<Option<Compiled>, String> {
        let max = self.max;
        let cap = |kind| match kind {
            inner::COMPILED => Some(max),
            inner::FAULT => Some(1024),
            _ => None,
        };
        while let Some(piece) = self.splitter.next(&mut bytes, cap)? {
            match piece {
                // Growing by doubling would need two copies at once and waste up to half of the buffer.
                Piece::Header { length, .. } => drop(self.bytes.try_reserve_exact(length)),
                Piece::Payload(part) => self.bytes.extend_from_slice(part),
                Piece::End(kind) => {
                    let bytes = std::mem::take(&mut self.bytes);
                    let is_module = kind == inner::COMPILED;
                    return Ok(Some(if is_module { Compiled::Module(bytes) } else { Compiled::Fault(bytes) }));
                }
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frames::{encode, header};

    #[test]
    fn sbx_1_rejects_compiler_output_above_the_memory_limit() {
        let mut stream = CompilerStream::new(5);
        assert_eq!(stream.push(&encode(inner::COMPILED, b"12345")), Ok(Some(Compiled::Module(b"12345".to_vec()))));
        assert!(CompilerStream::new(5).push(&header(inner::COMPILED, 6)).is_err());
        assert!(CompilerStream::new(u64::MAX).push(&header(inner::COMPILED, cache::MAX_BYTES + 1)).is_err());
    }
}
