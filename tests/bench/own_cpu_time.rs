//! The processor time of the benchmark itself.

/// Returns the CPU seconds that all threads of this process have used.
pub fn cpu_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("Linux");
    let fields = stat.rsplit(") ").next().expect("a name in brackets").split(' ');
    fields.skip(11).take(2).map(|field| field.parse::<f64>().expect("a count")).sum::<f64>() / 100.0
}
