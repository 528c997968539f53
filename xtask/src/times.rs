//! Measures the processor time and the elapsed time of stages and tests. Nothing asserts them.

use std::cell::Cell;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};

use crate::upgrade::programs::target;

/// The unit of times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

thread_local! {
    /// Kept for each thread, since stages run side by side.
    static SPENT: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// The processor time of the programs that this thread has waited for.
pub(crate) fn spent() -> Duration {
    SPENT.get()
}

/// Adds processor time to this thread's.
pub(crate) fn add(time: Duration) {
    SPENT.set(spent() + time);
}

/// Waits for a program that has closed its output, and adds its processor time to this thread's.
/// That includes the descendants that were waited for.
pub(crate) fn wait(child: &mut Child) -> io::Result<ExitStatus> {
    // A process that has ended stays in `/proc` until it is waited for.
    while let Ok(status) = fs::read_to_string(format!("/proc/{}/stat", child.id())) {
        let mut fields = status.rsplit(')').next().unwrap_or_default().split_whitespace();
        if fields.next() == Some("Z") {
            // The fields utime, stime, cutime and cstime.
            let ticks = fields.skip(10).take(4).filter_map(|ticks| ticks.parse::<u32>().ok());
            add(TICK * ticks.sum());
            break;
        }
        thread::sleep(Duration::from_millis(2));
    }
    child.wait()
}

/// The times of one stage of the tests or checks.
#[derive(Debug)]
pub(crate) struct Stage {
    name: String,
    start: Instant,
    elapsed: Duration,
    processor: Duration,
}

impl Stage {
    /// Measures `work`, and the programs that it runs on this thread.
    pub(crate) fn measure<T>(name: &str, work: impl FnOnce() -> T) -> (T, Self) {
        let (start, before) = (Instant::now(), spent());
        let result = work();
        let (elapsed, processor) = (start.elapsed(), spent() - before);
        (result, Self { name: name.into(), start, elapsed, processor })
    }
}

/// Prints a table of the stages in the order of their start, and their total.
pub(crate) fn print_stages(stages: &[Stage]) {
    let mut stages = Vec::from_iter(stages);
    stages.sort_by_key(|stage| stage.start);
    let Some(start) = stages.first().map(|stage| stage.start) else { return };
    let processor = stages.iter().map(|stage| stage.processor).sum();
    let total = Stage { name: "total".into(), start, elapsed: start.elapsed(), processor };
    println!("xtask: processor  elapsed    start  stage (in seconds)");
    for stage in stages.into_iter().chain([&total]) {
        let [processor, elapsed, start] =
            [stage.processor, stage.elapsed, stage.start - start].map(|time| time.as_secs_f64());
        println!("xtask: {processor:9.0} {elapsed:8.0} {start:8.0}  {}", stage.name);
    }
}

/// The times of one test, in seconds.
#[derive(Debug)]
pub(crate) struct TestTime {
    pub(crate) name: String,
    /// This includes the processes that the test waited for.
    pub(crate) processor: f64,
    pub(crate) elapsed: f64,
}

impl TestTime {
    /// Parses a line of `.config/time-test.sh`: user time, system time, elapsed time and name.
    fn parse(line: &str) -> Option<Self> {
        let mut fields = line.splitn(4, ' ');
        // The shell prints the decimal separator of the locale.
        let mut seconds = || fields.next()?.replace(',', ".").parse::<f64>().ok();
        let (processor, elapsed) = (seconds()? + seconds()?, seconds()?);
        Some(Self { name: fields.next()?.into(), processor, elapsed })
    }
}

/// The file in which nextest's wrapper script records the times of one run's tests.
#[derive(Debug)]
pub(crate) struct TimeLog(pub(crate) PathBuf);

impl TimeLog {
    /// Creates the empty file `times/NAME.txt` in the target folder, and passes it to `command`.
    pub(crate) fn attach(command: &mut Command, name: &str) -> Result<Self> {
        let folder = target()?.join("times");
        fs::create_dir_all(&folder)?;
        let path = folder.join(name).with_extension("txt");
        fs::write(&path, "").with_context(|| format!("cannot create {}", path.display()))?;
        command.env("TESTS_TIME_LOG", &path);
        Ok(Self(path))
    }

    /// Returns the times, and rewrites the file as a table that is sorted by processor time.
    pub(crate) fn finish(&self) -> Result<Vec<TestTime>> {
        let log = fs::read_to_string(&self.0)?;
        let mut tests: Vec<TestTime> = log.lines().filter_map(TestTime::parse).collect();
        tests.sort_by(|a, b| b.processor.total_cmp(&a.processor));
        fs::write(&self.0, table(&tests))?;
        Ok(tests)
    }
}

/// Formats the times of tests, with a heading.
pub(crate) fn table<'a>(tests: impl IntoIterator<Item = &'a TestTime>) -> String {
    let row = |TestTime { name, processor, elapsed }: &TestTime| {
        format!("{processor:9.2} {elapsed:8.2}  {name}\n")
    };
    let rows: String = tests.into_iter().map(row).collect();
    format!("processor  elapsed  test (in seconds)\n{rows}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::{root, run_quietly};

    #[test]
    fn a_stage_includes_the_processor_time_of_grandchildren_but_not_that_of_other_threads() {
        // The inner shell computes until it has used ten ticks.
        let busy = "until read -r s </proc/$$/stat; set -- $s; [ $((${14} + ${15})) -ge 10 ]
            do :; done";
        let run = || run_quietly(Command::new("sh").args(["-c", "sh -c \"$0\"; true", busy]));
        let (_, here) = Stage::measure("here", || run().unwrap());
        let (_, there) = Stage::measure("there", || thread::spawn(run).join().unwrap().unwrap());
        assert!(here.processor >= 10 * TICK, "{here:?}");
        assert_eq!(there.processor, Duration::ZERO);
    }

    #[test]
    fn the_time_wrapper_logs_a_test_and_passes_on_its_output_and_failure() {
        let mut command = Command::new(root().join(".config/time-test.sh"));
        command.args(["sh", "-c", "echo broken >&2; exit 1"]);
        command.envs([("NEXTEST_BINARY_ID", "a::all"), ("NEXTEST_TEST_NAME", "b::c")]);
        let log = TimeLog::attach(&mut command, &format!("test-{}", std::process::id())).unwrap();
        let finished = run_quietly(&mut command).unwrap();
        let tests = log.finish().unwrap();
        fs::remove_file(log.0).unwrap();
        assert_eq!((finished.success, finished.stderr), (false, vec!["broken".to_owned()]));
        assert_eq!(Vec::from_iter(tests.iter().map(|test| &test.name)), ["a::all b::c"]);
    }
}
