//! Colours, shapes and bars. Colour never stands alone: each state has a shape of its own, and a
//! number follows each bar.

use std::env;

use ratatui::style::{Color, Modifier, Style};
use ratatui::text::Span;

use super::fleet::Health;

/// The display style, with or without colours.
#[derive(Debug, Clone, Copy)]
pub(super) struct Theme {
    pub(super) is_coloured: bool,
}

impl Theme {
    /// Picks the theme from the environment. Colours are off if `NO_COLOR` is set, or on old
    /// terminals, which render colour codes as blinking text.
    pub(super) fn of_terminal() -> Self {
        let is_unwanted = env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        Self { is_coloured: !is_unwanted && has_colours(&env::var("TERM").unwrap_or_default()) }
    }

    const fn coloured(self, colour: Color) -> Style {
        if self.is_coloured { Style::new().fg(colour) } else { Style::new() }
    }

    /// The text style for machines in this state.
    pub(super) fn of(self, health: Health) -> Style {
        match health {
            Health::Down => self.coloured(Color::Red).add_modifier(Modifier::BOLD),
            Health::Doubtful | Health::Alarm => self.coloured(Color::Yellow),
            Health::Up => self.coloured(Color::Green),
        }
    }

    /// Returns the coloured symbol that represents a health state.
    pub(super) fn mark(self, health: Health) -> Span<'static> {
        let shape = match health {
            Health::Down => "■",
            Health::Doubtful => "▲",
            Health::Alarm => "◆",
            Health::Up => "●",
        };
        Span::styled(shape, self.of(health))
    }

    /// Renders a bar `columns` wide, filled to the fraction `share` with half-column resolution.
    pub(super) fn bar(self, share: f64, columns: usize) -> [Span<'static>; 2] {
        let steps = (share.clamp(0.0, 1.0) * columns as f64 * 2.0).round() as usize;
        let (full, half) = (steps / 2, steps % 2);
        let filled = "━".repeat(full) + if half == 1 { "╸" } else { "" };
        let rest = "─".repeat(columns - full - half);
        [
            Span::styled(filled, self.coloured(Color::Cyan)),
            Span::styled(rest, Style::new().add_modifier(Modifier::DIM)),
        ]
    }
}

fn has_colours(terminal: &str) -> bool {
    let is_old = terminal == "dumb" || terminal.starts_with("vt1") || terminal.starts_with("vt2");
    !is_old && !terminal.ends_with("-m") && !terminal.ends_with("-mono")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminal_gauges_are_filled_in_proportion_to_their_value() {
        let theme = Theme { is_coloured: false };
        let bar = |share| theme.bar(share, 4).map(|span| span.content.into_owned()).concat();
        let bars = [0.0, 0.13, 0.25, 0.7, 1.0, 1.8, f64::NAN].map(bar);
        assert_eq!(bars, ["────", "╸───", "━───", "━━━─", "━━━━", "━━━━", "────"]);
    }

    #[test]
    fn old_terminals_get_no_colours() {
        let are_coloured = ["xterm-256color", "linux", "tmux", "vt100", "xterm-mono", "dumb"];
        let are_coloured = are_coloured.map(has_colours);
        assert_eq!(are_coloured, [true, true, true, false, false, false]);
    }
}
