//! The stream from agent to runner. It checks the frame order of FRAMES.md, extracts LOAD for compiling, and holds back
//! the task's input until the runner is sealed.

use crate::frames::{Piece, Splitter, header, inner};
use std::collections::VecDeque;

const MIB: usize = 1024 * 1024;
const LOAD_BYTES: usize = 512 * MIB + 64 * 1024;
const INPUT_BYTES: usize = 256 * MIB;
const CHECKPOINT_BYTES: usize = 4095 * MIB;
const DATA_BYTES: usize = MIB;
/// Size of the GO payload, which holds the fuel at which the task must stop.
const GO_BYTES: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Load,
    Input,
    CheckpointOrGo,
    Go,
    Running,
    /// The runner has sent its result. Another task with the same module may follow.
    Done,
    /// The runner has paused the task and sent a checkpoint, as the agent's GO frame asked. Another
    /// GO frame continues the task.
    Paused,
    Suspending,
}

impl Stage {
    fn cap(self, kind: u8) -> Option<usize> {
        match (self, kind) {
            (Self::Load, inner::LOAD) => Some(LOAD_BYTES),
            (Self::Input | Self::Done, inner::INPUT) => Some(INPUT_BYTES),
            (Self::CheckpointOrGo, inner::CHECKPOINT) => Some(CHECKPOINT_BYTES),
            (Self::CheckpointOrGo | Self::Go | Self::Paused, inner::GO) => Some(GO_BYTES),
            (Self::Running | Self::Done | Self::Paused, inner::SUSPEND) => Some(0),
            (Self::Running | Self::Suspending, inner::DATA) => Some(DATA_BYTES),
            _ => None,
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
pub enum TaskEvent {
    /// The LOAD frame has arrived completely. Holds its payload.
    Loaded(Vec<u8>),
    Suspend,
    /// The agent has sent another task to the same runner, or has told the runner to continue a
    /// paused task.
    Again,
}

enum Item {
    /// Bytes from the agent. Each byte that is written to the runner allows the agent to send one
    /// more (flow control).
    Task(Vec<u8>),
    /// Bytes that the warden inserted. Writing them earns the agent no flow-control credit.
    Own(Vec<u8>),
    /// A barrier: later items wait until the runner is sealed.
    Gate,
}

pub struct TaskStream {
    splitter: Splitter,
    stage: Stage,
    load: Vec<u8>,
    queue: VecDeque<Item>,
    /// How many bytes of the queue's first item have already been written.
    sent: usize,
    is_open: bool,
    has_load: bool,
    /// Whether SUSPEND frames are forwarded to the runner, in addition to setting the flag in its control page.
    pub passes_suspend: bool,
    /// How many more bytes the next CREDIT frame will allow the agent to send.
    pub credit: usize,
}

impl TaskStream {
    pub fn new() -> Self {
        Self {
            splitter: Splitter::default(),
            stage: Stage::Load,
            load: Vec::new(),
            queue: VecDeque::new(),
            sent: 0,
            is_open: false,
            has_load: false,
            passes_suspend: false,
            credit: 0,
        }
    }

    /// Validates and queues the payload bytes of TASK frames from the agent.
    pub fn push(&mut self, mut bytes: &[u8]) -> Result<Vec<TaskEvent>, String> {
        let mut events = Vec::new();
        let mut stage = self.stage;
        while let Some(piece) = self.splitter.next(&mut bytes, |kind| stage.cap(kind))? {
            match piece {
                Piece::Header { kind, length } => {
                    if matches!((stage, kind), (Stage::Done, inner::INPUT) | (Stage::Paused, inner::GO)) {
                        events.push(TaskEvent::Again);
                    }
                    self.begin(kind, length);
                }
                Piece::Payload(part) if stage == Stage::Load => {
                    self.load.extend_from_slice(part);
                    self.credit += part.len();
                }
                Piece::Payload(part) => self.queue.push_back(Item::Task(part.to_vec())),
                Piece::End(kind) => {
                    stage = match kind {
                        inner::LOAD => Stage::Input,
                        inner::INPUT => Stage::CheckpointOrGo,
                        inner::CHECKPOINT => Stage::Go,
                        inner::GO => Stage::Running,
                        inner::DATA => self.stage,
                        _ => Stage::Suspending,
                    };
                    self.stage = stage;
                    match kind {
                        inner::LOAD => events.push(TaskEvent::Loaded(std::mem::take(&mut self.load))),
                        inner::SUSPEND => events.push(TaskEvent::Suspend),
                        _ => {}
                    }
                }
            }
        }
        Ok(events)
    }

    fn begin(&mut self, kind: u8, length: usize) {
        match kind {
            inner::LOAD => {
                // A damaged header may claim more memory than there is.
                drop(self.load.try_reserve_exact(length));
                self.credit += header(kind, length).len();
            }
            inner::SUSPEND if !self.passes_suspend => self.credit += header(kind, length).len(),
            // INPUT is the first frame with task data, so it waits until the runner has sealed itself.
            inner::INPUT => {
                self.queue.push_back(Item::Gate);
                self.queue.push_back(Item::Task(header(kind, length).to_vec()));
            }
            _ => self.queue.push_back(Item::Task(header(kind, length).to_vec())),
        }
    }

    /// Queues the compiled module and the LOAD frame ahead of everything else, and starts writing
    /// to the runner. Both buffers are moved instead of copied, because they may hold hundreds of
    /// megabytes.
    pub fn release(&mut self, compiled: Vec<u8>, load: Vec<u8>) {
        self.release_uncompiled(load);
        self.put_in_front(inner::COMPILED, compiled);
    }

    /// Like [`Self::release`], for a runner that compiles the module itself.
    pub fn release_uncompiled(&mut self, load: Vec<u8>) {
        self.put_in_front(inner::LOAD, load);
        self.has_load = true;
    }

    fn put_in_front(&mut self, kind: u8, payload: Vec<u8>) {
        let header = header(kind, payload.len()).to_vec();
        // An empty item would never be sent, so it would block the queue.
        if !payload.is_empty() {
            self.queue.push_front(Item::Own(payload));
        }
        self.queue.push_front(Item::Own(header));
    }

    /// Records that the runner has sent its result, so that another task may follow.
    pub fn end_task(&mut self) {
        if self.stage == Stage::Running {
            self.stage = Stage::Done;
        }
    }

    pub fn pause_task(&mut self) {
        if self.stage == Stage::Running {
            self.stage = Stage::Paused;
        }
    }

    /// Lets the held-back frames after LOAD, such as the input, pass to the runner. Call this once
    /// the runner is sealed.
    pub fn open(&mut self) {
        self.is_open = true;
    }

    /// Returns the next bytes that may be written to the runner.
    pub fn front(&mut self) -> Option<&[u8]> {
        if !self.has_load {
            return None;
        }
        while let Some(Item::Gate) = self.queue.front() {
            if !self.is_open {
                return None;
            }
            self.queue.pop_front();
        }
        match self.queue.front() {
            Some(Item::Task(bytes) | Item::Own(bytes)) => Some(&bytes[self.sent..]),
            _ => None,
        }
    }

    /// Records that `count` bytes returned by [`Self::front`] have been written.
    pub fn advance(&mut self, count: usize) {
        self.sent += count;
        let (length, credit) = match self.queue.front() {
            Some(Item::Task(bytes)) => (bytes.len(), bytes.len()),
            Some(Item::Own(bytes)) => (bytes.len(), 0),
            _ => return,
        };
        if self.sent == length {
            self.credit += credit;
            self.queue.pop_front();
            self.sent = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frames::encode;

    fn drain(stream: &mut TaskStream) -> Vec<u8> {
        let mut out = Vec::new();
        while let Some(front) = stream.front() {
            let part = front[..front.len().min(3)].to_vec();
            stream.advance(part.len());
            out.extend(part);
        }
        out
    }

    #[test]
    fn sbx_1_the_input_waits_until_the_runner_is_sealed() {
        let mut stream = TaskStream::new();
        let frames = [encode(inner::LOAD, b"load"), encode(inner::INPUT, b"in"), encode(inner::GO, b"")];
        let events = stream.push(&frames.concat()).unwrap();
        assert_eq!(events, [TaskEvent::Loaded(b"load".to_vec())]);
        assert!(drain(&mut stream).is_empty(), "nothing flows before the module is compiled");
        stream.release(b"code".to_vec(), b"load".to_vec());
        let expected = [encode(inner::COMPILED, b"code"), frames[0].clone()].concat();
        assert_eq!(drain(&mut stream), expected);
        stream.open();
        assert_eq!(drain(&mut stream), [frames[1].clone(), frames[2].clone()].concat());
    }

    #[test]
    fn sbx_1_frames_out_of_order_are_refused() {
        for wrong in [
            encode(inner::INPUT, b""),
            encode(inner::GO, b""),
            encode(inner::COMPILED, b""),
            [encode(inner::LOAD, b""), encode(inner::LOAD, b"")].concat(),
            [encode(inner::LOAD, b""), encode(inner::INPUT, b""), encode(inner::DATA, b"")].concat(),
            [encode(inner::LOAD, b""), encode(inner::INPUT, b""), encode(inner::SUSPEND, b"")].concat(),
            [encode(inner::LOAD, b""), encode(inner::INPUT, b""), encode(inner::GO, &[0; 9])].concat(),
        ] {
            assert!(TaskStream::new().push(&wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn sbx_1_forwards_every_frame_to_a_runner_that_compiles_its_own_module() {
        let mut stream = TaskStream::new();
        stream.passes_suspend = true;
        let frames = [encode(inner::LOAD, b"load"), encode(inner::INPUT, b"in"), encode(inner::GO, b"")].concat();
        stream.push(&frames).unwrap();
        stream.release_uncompiled(b"load".to_vec());
        assert_eq!(drain(&mut stream), encode(inner::LOAD, b"load"), "the rest waits until it is sealed");
        stream.open();
        assert_eq!(drain(&mut stream), frames[encode(inner::LOAD, b"load").len()..]);
        assert_eq!(stream.push(&encode(inner::SUSPEND, b"")).unwrap(), [TaskEvent::Suspend]);
        assert_eq!(drain(&mut stream), encode(inner::SUSPEND, b""));
    }

    #[test]
    fn sbx_1_returns_credit_for_bytes_written_to_the_runner() {
        let mut stream = TaskStream::new();
        let input = encode(inner::INPUT, &[1; 1000]);
        stream.push(&[encode(inner::LOAD, b"load"), input.clone()].concat()).unwrap();
        assert_eq!(stream.credit, 12, "LOAD is taken in at once, INPUT waits");
        stream.release(Vec::new(), Vec::new());
        stream.open();
        stream.credit = 0;
        drain(&mut stream);
        assert_eq!(stream.credit, input.len());
    }
}
