//! The tools and the development build of the Python package.

use std::env::consts::{DLL_PREFIX, DLL_SUFFIX};
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::clients::make_environment;
use crate::count::Count;
use crate::profile::Profile;
use crate::shell::{build_tool, is_there, root, run_shown};
use crate::upgrade::programs::target;

/// The lint, format and type checks of Python code, as arguments of `python -m`.
pub(crate) const CHECKS: [(&str, &[&str]); 5] = [
    ("lints of the Python package", &["ruff", "check", "--no-cache"]),
    ("formatting of the Python package", &["ruff", "format", "--check", "--no-cache"]),
    ("mypy", &["mypy", "--strict", "python/spinglass", "examples", "tests/static_types.py"]),
    ("mypy of the benchmarks", &["mypy", "--config-file", "../../tests/benchmarks/pyproject.toml"]),
    // The other modules have their types inline.
    ("stubtest", &["mypy.stubtest", "spinglass._native"]),
];
pub(crate) const PYTEST: &[&str] = &["pytest", "-ra", "-p", "no:cacheprovider"];
pub(crate) const PIP_INSTALL: &[&str] =
    &["pip", "install", "--quiet", "--disable-pip-version-check"];
pub(crate) const REQUIREMENTS: &str = "requirements-dev.txt";

/// The path of the Python package's source folder.
pub(crate) fn folder() -> PathBuf {
    root().join("crates/spinglass-python")
}

/// A virtual environment with maturin, mypy, pytest and ruff.
#[derive(Debug)]
pub(crate) struct Tools(PathBuf);

impl Tools {
    /// Installs the Python tools in cargo's target folder. `None` if that fails; the output shows
    /// why.
    pub(crate) fn install() -> Result<Option<Self>> {
        let tools = Self(target()?.join("python"));
        let exists = tools.0.join("bin/pip").exists()
            || (is_there("python3", "--version") && make_environment(&tools.0)?);
        let mut version = Command::new(tools.0.join("bin/python"));
        version.args(["-c", "import sys; sys.exit(sys.version_info < (3, 11))"]);
        let is_ready = exists
            && run_shown(&mut version)?.success
            && run_shown(tools.module(PIP_INSTALL).args(["-r", REQUIREMENTS]))?.success;
        Ok(is_ready.then_some(tools))
    }

    /// Builds a `python -m` command with the Python package's sources on its import path.
    pub(crate) fn module(&self, arguments: &[&str]) -> Command {
        let mut command = build_tool(self.0.join("bin/python"));
        command.arg("-m").args(arguments).current_dir(folder());
        command.env("PYTHONPATH", folder().join("python"));
        command.env("MYPY_CACHE_DIR", self.0.join("mypy-cache"));
        command
    }
}

/// Installs the Python tools and builds the native module. If either fails, records that in `count`
/// and returns `None`.
pub(crate) fn prepare(count: &mut Count) -> Result<Option<Tools>> {
    let Some(tools) = require_tools(count)? else { return Ok(None) };
    let is_built = build_in_place()?;
    count.one("build of the Python module", is_built);
    Ok(is_built.then_some(tools))
}

/// Installs the Python tools, and records in `count` whether that succeeded.
pub(crate) fn require_tools(count: &mut Count) -> Result<Option<Tools>> {
    let tools = Tools::install()?;
    count.requirement("Python 3.11 or later, with the package's tools", tools.is_some());
    Ok(tools)
}

/// Builds the agent and the native module, and puts that beside the Python sources. Returns whether
/// they compile.
pub(crate) fn build_in_place() -> Result<bool> {
    // Maturin would select fewer features than the tests, and build most dependencies again.
    if !run_shown(&mut Profile::Dev.programs())?.success {
        return Ok(false);
    }
    let built = target()?.join(format!("debug/{DLL_PREFIX}spinglass_python{DLL_SUFFIX}"));
    let module = folder().join("python/spinglass/_native.abi3.so");
    // Tests may be running: an interpreter must find the module, and crashes if it is overwritten.
    let copy = module.with_extension("new.so");
    fs::copy(&built, &copy).with_context(|| format!("cannot copy {}", built.display()))?;
    fs::rename(copy, module)?;
    Ok(true)
}
