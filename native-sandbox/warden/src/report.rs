//! The containment report: the layers that confine a process and the resulting tier. A layer counts only if the
//! warden verified it.

use std::fmt::Write;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tier {
    Contained,
    Process,
}

impl Tier {
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "contained" => Some(Self::Contained),
            "process" => Some(Self::Process),
            _ => None,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Contained => "contained",
            Self::Process => "process",
        }
    }

    /// Whether a task that requires the tier `self` may run under the tier `reached`.
    pub fn is_met_by(self, reached: Self) -> bool {
        self == Self::Process || reached == Self::Contained
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// The layer is active. The text gives details and may be empty.
    Enforced(String),
    /// The layer is not active. The text gives the reason.
    Missing(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layer {
    pub name: &'static str,
    pub state: State,
}

impl Layer {
    pub fn enforced(name: &'static str, how: impl Into<String>) -> Self {
        Self { name, state: State::Enforced(how.into()) }
    }

    pub fn missing(name: &'static str, reason: impl Into<String>) -> Self {
        Self { name, state: State::Missing(reason.into()) }
    }

    pub fn is_enforced(&self) -> bool {
        matches!(self.state, State::Enforced(_))
    }
}

/// The layers that an operating system must enforce to reach [`Tier::Contained`].
pub struct TierRequirements {
    pub all: &'static [&'static str],
    /// Layers that block file access, of which at least one is required. Empty if a layer in `all` already blocks it.
    pub one_of: &'static [&'static str],
    /// Layers that apply to only some processes. Such a layer must be enforced if the report lists
    /// it, and is not required otherwise.
    pub if_reported: &'static [&'static str],
}

const LINUX: TierRequirements = TierRequirements {
    all: &[
        "user-namespace",
        "pid-namespace",
        "network-namespace",
        "mount-namespace",
        "no-capabilities",
        "no-new-privileges",
        "seccomp",
        "parent-death",
        "data-limit",
        "stack-limit",
    ],
    one_of: &["empty-root", "listed-root", "landlock"],
    if_reported: &["cpu-time-limit"],
};
const WINDOWS: TierRequirements = TierRequirements {
    all: &[
        "app-container",
        "no-capabilities",
        "low-integrity",
        "job",
        "parent-death",
        "no-children",
        "handle-list",
    ],
    one_of: &[],
    if_reported: &[],
};
const MACOS: TierRequirements = TierRequirements {
    all: &["sandbox", "parent-death", "own-descriptors", "rlimits"],
    one_of: &[],
    if_reported: &[],
};

const CURRENT_PLATFORM: &TierRequirements = if cfg!(target_os = "windows") {
    &WINDOWS
} else if cfg!(target_os = "macos") {
    &MACOS
} else {
    &LINUX
};

pub struct Report {
    pub layers: Vec<Layer>,
}

impl Report {
    pub fn tier(&self) -> Tier {
        self.tier_under(CURRENT_PLATFORM)
    }

    fn tier_under(&self, requirements: &TierRequirements) -> Tier {
        let is_enforced =
            |name: &&'static str| self.layers.iter().any(|layer| layer.name == *name && layer.is_enforced());
        let blocks_files = requirements.one_of.is_empty() || requirements.one_of.iter().any(&is_enforced);
        let is_missing = |layer: &Layer| requirements.if_reported.contains(&layer.name) && !layer.is_enforced();
        let meets_all =
            blocks_files && requirements.all.iter().all(&is_enforced) && !self.layers.iter().any(is_missing);
        if meets_all { Tier::Contained } else { Tier::Process }
    }

    /// Lists the missing layers with their reasons.
    pub fn describe_missing(&self) -> String {
        let missing = self.layers.iter().filter_map(|layer| match &layer.state {
            State::Missing(reason) => Some(format!("{}: {reason}", layer.name)),
            State::Enforced(_) => None,
        });
        missing.collect::<Vec<_>>().join("; ")
    }

    /// Serializes the report as `{"tier":…,"layers":[{"name":…,"state":"enforced"|"missing","detail":…},…]}`.
    pub fn to_json(&self) -> String {
        let mut out = format!("{{\"tier\":\"{}\",\"layers\":[", self.tier().name());
        for (index, layer) in self.layers.iter().enumerate() {
            let (state, detail) = match &layer.state {
                State::Enforced(how) => ("enforced", how),
                State::Missing(reason) => ("missing", reason),
            };
            let comma = if index == 0 { "" } else { "," };
            let _ = write!(
                out,
                "{comma}{{\"name\":\"{}\",\"state\":\"{state}\",\"detail\":\"{}\"}}",
                layer.name,
                escape(detail)
            );
        }
        out + "]}"
    }
}

/// Escapes text for use inside a JSON string.
pub fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            control if control < ' ' => {
                let _ = write!(out, "\\u{:04x}", control as u32);
            }
            other => out.push(other),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    const SYSTEMS: [&TierRequirements; 3] = [&LINUX, &WINDOWS, &MACOS];

    fn full(requirements: &TierRequirements) -> Vec<Layer> {
        requirements.all.iter().chain(requirements.one_of).map(|name| Layer::enforced(name, "")).collect()
    }

    #[test]
    fn sbx_3_a_missing_required_layer_lowers_the_tier() {
        for requirements in SYSTEMS {
            assert_eq!(Report { layers: full(requirements) }.tier_under(requirements), Tier::Contained);
            for name in requirements.all {
                let mut layers = full(requirements);
                layers.iter_mut().filter(|layer| layer.name == *name).for_each(|layer| {
                    layer.state = State::Missing("test".to_owned());
                });
                assert_eq!(Report { layers }.tier_under(requirements), Tier::Process, "{name}");
                let layers = full(requirements).into_iter().filter(|layer| layer.name != *name).collect();
                assert_eq!(Report { layers }.tier_under(requirements), Tier::Process, "{name}");
            }
        }
    }

    #[test]
    fn sbx_3_a_requested_cpu_time_limit_must_be_enforced() {
        let with = |layer: Option<Layer>| {
            let layers = full(&LINUX).into_iter().chain(layer).collect();
            Report { layers }.tier_under(&LINUX)
        };
        assert_eq!(with(None), Tier::Contained, "a runner has none");
        assert_eq!(with(Some(Layer::enforced("cpu-time-limit", "30 s"))), Tier::Contained);
        assert_eq!(with(Some(Layer::missing("cpu-time-limit", "EPERM"))), Tier::Process);
    }

    #[test]
    fn sbx_3_requires_either_an_isolated_root_or_landlock() {
        let files = LINUX.one_of;
        for (absent, tier) in
            [(&files[..1], Tier::Contained), (&files[1..], Tier::Contained), (files, Tier::Process)]
        {
            let layers = full(&LINUX).into_iter().filter(|layer| !absent.contains(&layer.name)).collect();
            assert_eq!(Report { layers }.tier_under(&LINUX), tier);
        }
    }

    #[test]
    fn sbx_3_escapes_special_characters_in_the_json_report() {
        let layers = vec![Layer::missing("landlock", "a \"quote\"\n\\")];
        let json = Report { layers }.to_json();
        let expected = r#"{"tier":"process","layers":[{"name":"landlock","state":"missing","detail":"a \"quote\"\u000a\\"}]}"#;
        assert_eq!(json, expected);
    }
}
