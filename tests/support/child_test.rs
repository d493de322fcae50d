//! For tests that run themselves once more in a child process, such as inside a namespace.

use std::process::Output;

/// The full name of the running test. Call it on the test's own thread, which the test harness names after the test.
pub fn current_test_name() -> String {
    std::thread::current().name().expect("the test harness names its threads").to_owned()
}

/// Fails unless the child ran exactly one test, and that test passed. A name that matches no test also ends with exit code 0.
pub fn assert_child_passed(output: &Output) {
    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && stdout.contains("test result: ok. 1 passed;"), "{stdout}{stderr}");
}
