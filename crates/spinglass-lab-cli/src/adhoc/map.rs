//! Draws the demo's two maps in a terminal.

use std::io::{self, Stdout};

use ratatui::Terminal;
use ratatui::backend::CrosstermBackend;
use ratatui::crossterm::execute;
use ratatui::crossterm::terminal::{EnterAlternateScreen, LeaveAlternateScreen};
use ratatui::layout::{Constraint, Layout};
use ratatui::style::{Color, Stylize as _};
use ratatui::widgets::Block;
use ratatui::widgets::canvas::{Canvas, Context, Line};

use super::{Picture, TITLES};

/// A guard for full-screen terminal output, which restores the terminal's previous content when
/// dropped.
pub(super) struct Screen(Terminal<CrosstermBackend<Stdout>>);

impl Screen {
    pub(super) fn open() -> io::Result<Self> {
        let screen = Self(Terminal::new(CrosstermBackend::new(io::stdout()))?);
        execute!(io::stdout(), EnterAlternateScreen)?;
        Ok(screen)
    }

    pub(super) fn draw(
        &mut self,
        second: u32,
        picture: &Picture,
        links: &[Vec<usize>],
        side: f64,
    ) -> io::Result<()> {
        self.0.draw(|frame| {
            // A letter is twice as high as it is wide.
            let rows = [Constraint::Max(frame.area().width / 4 + 1), Constraint::Length(2)];
            let [maps, legend] = Layout::vertical(rows).areas(frame.area());
            let maps: [_; 2] = Layout::horizontal([Constraint::Fill(1); 2]).areas(maps);
            for ((area, title), received) in maps.into_iter().zip(TITLES).zip(&picture.received) {
                let missing: usize = received.iter().map(|it| picture.sent - it).sum();
                let map = Canvas::default()
                    .block(Block::bordered().title(format!(" {title}: {missing} missing ")))
                    .x_bounds([0.0, side * 1.1])
                    .y_bounds([0.0, side])
                    .paint(|canvas| paint(canvas, picture, received, links));
                frame.render_widget(map, area);
            }
            let text = format!(
                " S sender   ● member with all   -7 member that lacks 7   o other node\n \
                 {second} s, {} messages sent; Ctrl-C ends",
                picture.sent
            );
            frame.render_widget(ratatui::text::Text::from(text), legend);
        })?;
        Ok(())
    }
}

fn paint(canvas: &mut Context<'_>, picture: &Picture, received: &[usize], links: &[Vec<usize>]) {
    for (node, &(x, y)) in picture.places.iter().enumerate().rev() {
        for (x2, y2) in links[node].iter().filter(|it| **it > node).map(|it| picture.places[*it]) {
            canvas.draw(&Line::new(x, y, x2, y2, Color::DarkGray));
        }
        let mark = match node.checked_sub(1).map(|member| received.get(member)) {
            None => "S".bold().cyan(),
            Some(None) => "o".reset(),
            Some(Some(got)) if *got == picture.sent => "●".green(),
            Some(Some(got)) => format!("-{}", picture.sent - got).bold().red(),
        };
        canvas.print(x, y, mark);
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // The terminal may be gone.
        let _ = execute!(io::stdout(), LeaveAlternateScreen);
    }
}
