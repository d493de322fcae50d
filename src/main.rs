//! The program's entry point. All the code is in the library, so that it is compiled only once.

fn main() -> std::process::ExitCode {
    pitlane::run_program()
}
