//! Reads the processor time and memory of a child process from `/proc`.

use std::fs;
use std::process::Child;

fn read_proc_file(process: &Child, name: &str) -> String {
    fs::read_to_string(format!("/proc/{}/{name}", process.id())).expect("the process runs")
}

/// Returns the CPU seconds that the process and its ended children have used.
pub fn read_cpu_seconds(process: &Child) -> f64 {
    let stat = read_proc_file(process, "stat");
    let fields = stat.rsplit(") ").next().expect("a name in brackets").split(' ');
    let ticks: u64 = fields.skip(11).take(4).map(|field| field.parse::<u64>().expect("a count")).sum();
    // The kernel counts a hundred ticks a second on every Linux that we build for.
    ticks as f64 / 100.0
}

/// Returns a memory size from the process's `status` file, such as `VmRSS`.
pub fn read_memory_mib(process: &Child, field: &str) -> f64 {
    let status = read_proc_file(process, "status");
    let line = status.lines().find_map(|line| line.strip_prefix(field)).expect("a field");
    line.trim_start_matches(':').trim().trim_end_matches(" kB").trim().parse::<f64>().expect("a size") / 1024.0
}
