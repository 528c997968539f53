//! Builds the two wheels, and tries each in a fresh virtual environment outside the workspace.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use super::{Release, done, done_soon, notices, packages, tried};
use crate::clients::make_environment;
use crate::python::{self, PIP_INSTALL, PYTEST, REQUIREMENTS, Tools};
use crate::shell::{build_tool, root, run_quietly};

/// Runs all tests of the Python package against its wheel.
pub(super) fn library(release: &Release) -> Result<String> {
    let wheel = build(release, "spinglass-python", "wheel")?;
    let environment = Environment::new(release, "library")?;
    done(environment.module(PIP_INSTALL).arg("--no-index").arg(&wheel))?;
    Ok(format!("{}: {}", describe(&wheel)?, environment.test("tests")?))
}

/// Builds and installs the `spinglass-cli` wheel, and checks that its programs run.
pub(super) fn programs(release: &Release) -> Result<String> {
    let wheel = build(release, "spinglass-cli", release.profile())?;
    let environment = Environment::new(release, "programs")?;
    done(environment.module(PIP_INSTALL).arg("--no-index").arg(&wheel))?;
    let program = environment.0.join("bin/spinglass");
    tried::starts_laboratory(&program)?;
    let version = done_soon(Command::new(program).arg("--version"))?.concat();
    Ok(format!("{}: {version}", describe(&wheel)?))
}

/// Installs the Python package with pip from this repository's last commit, and runs its examples.
pub(super) fn install_by_git(release: &Release) -> Result<String> {
    let (url, revision) = packages::repository()?;
    let environment = Environment::new(release, "git")?;
    let mut install = environment.module(PIP_INSTALL);
    install.arg(format!("git+{url}@{revision}#subdirectory=crates/spinglass-python"));
    // In one target folder, cargo would take the clone's build for that of the working tree.
    done(install.env("CARGO_TARGET_DIR", root().join("target/pip")))?;
    environment.test("tests/test_examples.py")
}

/// Builds a crate's wheel, with the licences of its dependencies, into `target/wheels`.
fn build(release: &Release, package: &str, profile: &str) -> Result<PathBuf> {
    let tools = Tools::install()?.context("maturin cannot be installed")?;
    let (source, output) = (root().join("crates").join(package), release.folder(package)?);
    let licences = source.join("LICENSE-THIRD-PARTY");
    fs::write(&licences, notices::text(package)?)?;
    let mut maturin = tools.module(&["maturin", "build", "--profile", profile]);
    // Without this, a wheel that fits no manylinux policy gets a tag that PyPI refuses.
    maturin.args(["--compatibility", "pypi", "--out"]);
    let built = done(maturin.arg(&output).current_dir(source));
    fs::remove_file(licences)?;
    built?;
    let wheel = fs::read_dir(output)?.next().context("maturin has written no wheel")??;
    let name = wheel.file_name().display().to_string();
    ensure!(name.contains("-manylinux"), "{name} has no manylinux tag: build it with glibc");
    let folder = root().join("target/wheels");
    fs::create_dir_all(&folder)?;
    let kept = folder.join(wheel.file_name());
    fs::copy(wheel.path(), &kept)?;
    Ok(kept)
}

fn describe(wheel: &Path) -> Result<String> {
    let name = wheel.file_name().unwrap_or_default().display();
    Ok(format!("{name} of {} KB", fs::metadata(wheel)?.len() / 1000))
}

/// A clean Python virtual environment without access to the source tree, for testing packages as a
/// user would.
struct Environment(PathBuf);

impl Environment {
    fn new(release: &Release, name: &str) -> Result<Self> {
        let folder = release.folder(&format!("venv-{name}"))?;
        ensure!(make_environment(&folder)?, "cannot create a virtual environment");
        Ok(Self(folder))
    }

    fn module(&self, arguments: &[&str]) -> Command {
        let mut command = build_tool(self.0.join("bin/python"));
        command.arg("-m").args(arguments).current_dir(&self.0).env_remove("PYTHONPATH");
        command
    }

    /// Runs tests of the package, and returns their counts. None may be skipped.
    fn test(&self, tests: &str) -> Result<String> {
        let package = python::folder();
        done(self.module(PIP_INSTALL).args(["pytest", "-c"]).arg(package.join(REQUIREMENTS)))?;
        let mut pytest = self.module(PYTEST);
        pytest.arg("--quiet").arg(package.join(tests)).env("TESTS_REQUIRE_ALL", "1");
        let mut finished = run_quietly(&mut pytest)?;
        ensure!(finished.success, "{}", [finished.stdout, finished.stderr].concat().join("\n"));
        finished.stdout.pop().context("pytest has printed nothing")
    }
}
