//! The layout of `--help`.

/// The headings under which options are listed.
pub(crate) mod heading {
    pub(crate) const MEMBERSHIP: &str = "Membership";
    pub(crate) const STORAGE: &str = "Storage";
    pub(crate) const SECURITY: &str = "Security";
    pub(crate) const RELAY: &str = "Relay";
    pub(crate) const TUNING: &str = "Tuning";
    pub(crate) const OBSERVABILITY: &str = "Logs, metrics and traces";
    pub(crate) const ATTRIBUTES: &str = "Attributes";
    pub(crate) const HTTP: &str = "HTTP API";
    pub(crate) const SQL: &str = "SQL";
    pub(crate) const SERVICES: &str = "Services and event handlers";
    pub(crate) const DNS: &str = "DNS";
}
