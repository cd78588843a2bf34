//! Enforces a CPU limit without a cgroup, by alternately running and pausing the task.
//!
//! The algorithm is a token bucket. The task earns credit as time passes, and spends credit by
//! using CPU time, which the kernel measures. An overrun in one period is deducted from the next,
//! so the average meets the limit.

const MILLISECOND: u64 = 1_000_000;
/// Longest time for which the task runs or pauses before the next decision, in nanoseconds.
pub const QUANTUM: u64 = 20 * MILLISECOND;
/// The shortest time for which a paused task is resumed. A shorter run would not be worth the cost
/// of the two signals that resume and stop the task.
const MIN_RUN: i64 = MILLISECOND as i64;
/// If a timer fires late, the task earns CPU credit for at most this much of the delay.
const MAX_TIMER_DELAY: i64 = 100 * MILLISECOND as i64;
/// Most CPU time that an idle task can save up. More would allow a burst above the CPU limit.
const MAX_CREDIT: i64 = 10 * MILLISECOND as i64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Run the task, and check again after this many nanoseconds.
    Run(u64),
    /// Pause the task, and check again after this many nanoseconds.
    Pause(u64),
}

/// The state of the CPU limiter. All times are in nanoseconds.
pub struct DutyCycle {
    percent: u32,
    credit: i64,
    last_clock: u64,
    last_used: u64,
    is_paused: bool,
}

impl DutyCycle {
    /// Starts enforcing the limit at time `clock`. `used` is the CPU time that the task has used so
    /// far, which does not count against the limit.
    pub fn new(percent: u32, clock: u64, used: u64) -> Self {
        Self { percent, credit: 0, last_clock: clock, last_used: used, is_paused: false }
    }

    /// Skips the time up to `clock`, during which the task was frozen. The task earns no CPU credit
    /// for that time.
    pub fn skip_to(&mut self, clock: u64) {
        self.last_clock = clock;
    }

    /// Decides whether the task runs or pauses next. `used` is the task's total CPU time, which may
    /// decrease if a process was replaced.
    pub fn next(&mut self, clock: u64, used: u64) -> Phase {
        let elapsed = clock.saturating_sub(self.last_clock);
        let spent = used.saturating_sub(self.last_used);
        (self.last_clock, self.last_used) = (clock, used);
        let income = i64::try_from(elapsed * u64::from(self.percent) / 100).unwrap_or(i64::MAX);
        self.credit = self.credit.saturating_add(income).saturating_sub_unsigned(spent);
        // Credit that an idle task left unused expires. Time lost to a late timer is refunded, up to 100 ms.
        let waited = !self.is_paused && spent < elapsed / 8;
        let max = if waited { MAX_CREDIT } else { MAX_TIMER_DELAY * i64::from(self.percent) / 100 };
        self.credit = self.credit.min(max.max(MIN_RUN));
        let run = self.run_length();
        if self.credit <= 0 || (self.is_paused && self.credit < run) {
            self.is_paused = true;
            let missing = (run - self.credit) as u64 * 100 / u64::from(self.percent);
            return Phase::Pause(missing.clamp(MILLISECOND / 2, QUANTUM));
        }
        self.is_paused = false;
        // Each nanosecond of running costs 1 and earns percent/100.
        let lasts = self.credit as u64 * 100 / u64::from(100 - self.percent.min(99));
        Phase::Run(lasts.clamp(MILLISECOND / 2, QUANTUM))
    }

    /// Returns the length of the task's next run. If possible, one run and the pause after it
    /// together fit into [`QUANTUM`].
    fn run_length(&self) -> i64 {
        (QUANTUM as i64 * i64::from(self.percent) / 100).clamp(MIN_RUN, MAX_CREDIT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates a CPU-bound task with timers that fire `late` nanoseconds late. Returns its CPU share in percent.
    fn share(percent: u32, late: u64) -> f64 {
        let mut cycle = DutyCycle::new(percent, 0, 0);
        let (mut clock, mut used) = (0u64, 0u64);
        while clock < 20_000 * MILLISECOND {
            match cycle.next(clock, used) {
                Phase::Run(span) => {
                    clock += span + late;
                    used += span + late;
                }
                Phase::Pause(span) => clock += span + late,
            }
        }
        100.0 * used as f64 / clock as f64
    }

    #[test]
    fn gov_7_average_cpu_share_matches_the_limit_despite_late_timers() {
        for percent in [1, 5, 10, 25, 50, 75, 90] {
            for late in [0, 100_000, 3_000_000] {
                let measured = share(percent, late);
                let allowed = f64::from(percent) * 0.03 + 0.3;
                assert!((measured - f64::from(percent)).abs() < allowed, "{percent} % late {late}: {measured}");
            }
        }
    }

    #[test]
    fn gov_7_no_run_or_pause_exceeds_a_quantum() {
        let mut cycle = DutyCycle::new(30, 0, 0);
        let (mut clock, mut used) = (0, 0);
        for _ in 0..10_000 {
            let phase = cycle.next(clock, used);
            let (Phase::Run(span) | Phase::Pause(span)) = phase;
            assert!(span <= QUANTUM);
            clock += span;
            used += if matches!(phase, Phase::Run(_)) { span } else { 0 };
        }
    }

    #[test]
    fn gov_7_an_idle_period_does_not_allow_a_burst() {
        let mut cycle = DutyCycle::new(10, 0, 0);
        cycle.next(0, 0);
        cycle.next(60_000 * MILLISECOND, 0);
        let mut used = 0;
        let mut clock = 60_000 * MILLISECOND;
        while let Phase::Run(span) = cycle.next(clock, used) {
            clock += span;
            used += span;
        }
        assert!(used <= 2 * QUANTUM, "ran {used} ns in one go");
    }
}
