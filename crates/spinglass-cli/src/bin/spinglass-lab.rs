//! The program `spinglass-lab`. It belongs to this package so that `cargo install` puts it beside
//! `spinglass`; its code is in the crate `spinglass-lab-cli`.

fn main() -> std::process::ExitCode {
    spinglass_lab_cli::run(spinglass_cli::command_line)
}
