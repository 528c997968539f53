//! Shell completions and manual pages, generated from the parser's options.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Args, Command};
use clap_complete::Shell;
use serde::Serialize;

use crate::output::{Format, Verdict, write};

/// Options of `completions`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass completions bash > ~/.local/share/bash-completion/completions/spinglass
  spinglass completions zsh > ~/.zfunc/_spinglass
  spinglass completions fish > ~/.config/fish/completions/spinglass.fish")]
pub struct Completions {
    /// The shell
    shell: Shell,
}

/// Options of `man`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass man /usr/local/share/man/man1     then: man spinglass, man spinglass-agent")]
pub struct Man {
    /// The directory in which to write a page for each command; created if it is missing
    folder: PathBuf,
}

/// The output of `man --json`.
#[derive(Debug, Serialize)]
struct Written {
    folder: PathBuf,
    pages: usize,
}

/// Prints a shell's completions for these commands.
///
/// # Errors
/// Standard output can't be written.
pub fn completions(options: &Completions, mut commands: Command) -> Result<Verdict> {
    let mut script = Vec::new();
    clap_complete::generate(options.shell, &mut commands, "spinglass", &mut script);
    write(&script)?;
    Ok(Verdict::Good)
}

/// Writes a page of the manual for each of these commands.
///
/// # Errors
/// The directory can't be made or written.
pub fn man(options: &Man, commands: Command, format: Format) -> Result<Verdict> {
    let folder = &options.folder;
    let failed = || format!("{} can't be written", folder.display());
    std::fs::create_dir_all(folder).with_context(failed)?;
    // Leaves out a page for `help`, which would say no more than each command's own.
    let commands = commands.disable_help_subcommand(true);
    clap_mangen::generate_to(commands, folder).with_context(failed)?;
    let files = std::fs::read_dir(folder).with_context(failed)?.flatten();
    let pages = files.filter(|file| file.file_name().to_string_lossy().starts_with("spinglass"));
    let pages = pages.count();
    format.print(&Written { folder: folder.clone(), pages }, |written| {
        format!("{} pages in {}\n", written.pages, written.folder.display())
    })?;
    Ok(Verdict::Good)
}
