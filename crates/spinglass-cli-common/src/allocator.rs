//! The memory allocator, and the return of free memory to the kernel.
//!
//! Packets come and go in batches of tens of kilobytes. The C library's allocator returns such
//! memory to the kernel and requests it again each time. Mimalloc keeps it for a while, but returns
//! free memory only at a later allocation, so an idle process would keep all of it. Mimalloc's own
//! use of huge pages is switched off (the feature `small-pages`): clearing 2 MB at a time took half
//! of all processor time.

use std::time::Duration;

use mimalloc::MiMalloc;
use rustix::time::{ClockId, clock_gettime};

#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// The interval at which free memory goes back to the kernel.
const INTERVAL: Duration = Duration::from_secs(5);
/// The CPU usage, as a fraction of one core, below which the process counts as idle. An idle agent
/// uses 0.3 %, and one that receives 200 messages a second uses 2 %.
const QUIET: f64 = 0.01;

/// Periodically returns free heap memory to the kernel, which saves a tenth of an idle agent's
/// memory, and more after serving many clients. While the process is idle, also unmaps unused code
/// pages, which cuts resident memory from 20.6 MB to 9.9 MB (measured by `spinglass lab doors`).
pub async fn keep_giving_back() {
    let mut ticks = tokio::time::interval(INTERVAL);
    let mut used = processor_seconds();
    loop {
        ticks.tick().await;
        collect();
        let now = processor_seconds();
        if is_idle(now - used) {
            unmap_program();
        }
        used = now;
    }
}

/// Whether a process that used `seconds` of CPU time in one interval counts as idle.
fn is_idle(seconds: f64) -> bool {
    seconds < QUIET * INTERVAL.as_secs_f64()
}

/// The processor time that the process has used.
fn processor_seconds() -> f64 {
    let used = clock_gettime(ClockId::ProcessCPUTime);
    used.tv_sec as f64 + used.tv_nsec as f64 / 1e9
}

#[expect(unsafe_code, reason = "the allocator is C, and has no safe interface for this")]
fn collect() {
    // SAFETY: `mi_collect` may be called at any time by any thread; it frees nothing in use.
    unsafe { libmimalloc_sys::mi_collect(false) }
}

/// Unmaps the executable's code and read-only data to reduce resident memory; pages that are needed
/// again fault back in from the page cache within microseconds. Half are unused after startup (the
/// CLI definition alone is half a megabyte), but the kernel maps sixteen pages per fault.
#[cfg(target_os = "linux")]
fn unmap_program() {
    // Without this file the pages stay mapped.
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap_or_default();
    for pages in own_pages(&maps, (unmap_program as *const ()).addr()) {
        unmap(pages);
    }
}

/// Finds the address ranges of this executable's code and read-only data in `maps`, the text of
/// `/proc/self/maps`, given one address `code` inside it. Libraries are excluded, since a small one
/// may have relocated data in its first page.
#[cfg(target_os = "linux")]
fn own_pages(maps: &str, code: usize) -> Vec<std::ops::Range<usize>> {
    let inode = |line| str::split_ascii_whitespace(line).nth(4);
    let is_own = |line: &&str| program_pages(line).is_some_and(|pages| pages.contains(&code));
    let Some(own) = maps.lines().find(is_own) else { return Vec::new() };
    let of_file = maps.lines().filter(|line| inode(line) == inode(own));
    of_file.filter_map(program_pages).filter(|pages| pages.start <= code).collect()
}

#[cfg(not(target_os = "linux"))]
const fn unmap_program() {}

/// Parses a line of `/proc/self/maps`, and returns its address range if it maps a file's code or
/// the read-only data before it. Mappings after the code are excluded, since the loader modifies
/// them.
#[cfg(target_os = "linux")]
fn program_pages(line: &str) -> Option<std::ops::Range<usize>> {
    let mut fields = line.split_ascii_whitespace();
    let (from, to) = fields.next()?.split_once('-')?;
    let (access, offset) = (fields.next()?, fields.next()?);
    let is_constant = access == "r-xp" || access == "r--p" && offset == "00000000";
    let is_program = is_constant && fields.nth(2)?.starts_with('/');
    let address = |digits| usize::from_str_radix(digits, 16).ok();
    is_program.then_some(address(from)?..address(to)?)
}

#[cfg(target_os = "linux")]
#[expect(unsafe_code, reason = "measured: 3 MB of a quiet agent's 11 (`spinglass lab fleet`)")]
fn unmap(pages: std::ops::Range<usize>) {
    use rustix::mm::{Advice, madvise};

    let start = std::ptr::with_exposed_provenance_mut(pages.start);
    // SAFETY: the pages belong to a file and were never written, so the next access reads the same
    // bytes from the file again.
    let _stay = unsafe { madvise(start, pages.len(), Advice::LinuxDontNeed) };
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_idle_at_0_3_percent_cpu_but_not_at_1_5_percent() {
        let is_idle_at = |share: f64| is_idle(share * INTERVAL.as_secs_f64());
        assert_eq!([0.003, 0.015].map(is_idle_at), [true, false]);
    }

    #[test]
    fn releasing_program_memory_unmaps_only_code_and_read_only_data_pages() {
        let code = "55d0c0e00000-55d0c1a6a000 r-xp 00303000 fe:00 5450162    /usr/bin/spinglass";
        assert_eq!(program_pages(code), Some(0x55d0_c0e0_0000..0x55d0_c1a6_a000));
        let first = "55d0c0a00000-55d0c0e00000 r--p 00000000 fe:00 5450162    /usr/bin/spinglass";
        assert_eq!(program_pages(first), Some(0x55d0_c0a0_0000..0x55d0_c0e0_0000));
        for line in [
            "55d0c1a6a000-55d0c1ad0000 r--p 00e26000 fe:00 5450162    /usr/bin/spinglass",
            "7ffd1d5f2000-7ffd1d5f4000 r-xp 00000000 00:00 0          [vdso]",
            "20000000000-20040000000 rw-p 00000000 00:00 0",
            "",
        ] {
            assert_eq!(program_pages(line), None, "{line}");
        }
        unmap_program();
    }

    #[test]
    fn releasing_program_memory_leaves_shared_library_pages_mapped() {
        let maps = "0500-1000 r--p 00000000 fe:00 9 /lib/small.so\n\
                    1000-2000 r--p 00000000 fe:00 7 /usr/bin/spinglass (deleted)\n\
                    2000-3000 r-xp 00001000 fe:00 7 /usr/bin/spinglass (deleted)\n\
                    7000-8000 r-xp 00000000 fe:00 8 /lib/other.so\n";
        assert_eq!(own_pages(maps, 0x2800), [0x1000..0x2000, 0x2000..0x3000]);
    }
}
