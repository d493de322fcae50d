//! A small disk for pitlane's state: an ext4 image that stays mounted while a test runs. A test can fill it, or make
//! the kernel remount it read-only while files are open. Needs root and a loop device.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Large enough for a store with a few cases and its write-ahead log.
const DISK_SIZE_MIB: u64 = 24;

pub struct LoopDisk {
    image: PathBuf,
    pub mount_point: PathBuf,
}

impl LoopDisk {
    pub fn create_and_mount(image: PathBuf, mount_point: PathBuf) -> Self {
        fs::create_dir_all(&mount_point).expect("ours");
        let file = fs::File::create(&image).expect("ours");
        file.set_len(DISK_SIZE_MIB << 20).expect("sparse");
        run_checked("mkfs.ext4", &["-q", "-m", "0", path_str(&image)]);
        let disk = Self { image, mount_point };
        disk.mount_image();
        run_checked("chmod", &["0700", path_str(&disk.mount_point)]);
        disk
    }

    fn mount_image(&self) {
        run_checked("mount", &["-o", "loop,errors=remount-ro", path_str(&self.image), path_str(&self.mount_point)]);
    }

    /// Fills the disk to the last byte.
    pub fn fill_completely(&self) {
        let mut file = fs::File::create(self.filler_path()).expect("ours");
        let block = vec![0x5a; 1 << 16];
        while file.write_all(&block).is_ok() {}
        while file.write_all(b"x").is_ok() {}
    }

    pub fn make_room(&self) {
        fs::remove_file(self.filler_path()).expect("it is there");
    }

    fn filler_path(&self) -> PathBuf {
        self.mount_point.join("filler")
    }

    /// Triggers an ext4 error, which makes the file system read-only, even for open files.
    pub fn trigger_fs_error(&self) {
        let found = Command::new("findmnt")
            .args(["-no", "SOURCE", path_str(&self.mount_point)])
            .output()
            .expect("util-linux is there");
        let device = String::from_utf8(found.stdout).expect("text");
        let name = device.trim().trim_start_matches("/dev/");
        fs::write(format!("/sys/fs/ext4/{name}/trigger_fs_error"), "made by a test").expect("ext4's own lever");
    }

    /// Unmounts, checks and remounts the disk. No process may be using it.
    pub fn repair_file_system(&self) {
        run_checked("umount", &[path_str(&self.mount_point)]);
        // A mount namespace that another test made meanwhile keeps the broken file system mounted, and mounting the same
        // file would reuse it. A copy gets a loop device of its own.
        let copy = self.image.with_extension("copy");
        fs::copy(&self.image, &copy).expect("ours");
        fs::rename(&copy, &self.image).expect("ours");
        // Exit code 1 means that errors were corrected.
        let checked = Command::new("e2fsck").args(["-p", path_str(&self.image)]).status().expect("e2fsprogs is there");
        assert!(checked.code().is_some_and(|code| code <= 1), "{checked}");
        self.mount_image();
    }
}

impl Drop for LoopDisk {
    fn drop(&mut self) {
        // Unmount lazily, because a process left behind by a failed test may still be using the disk.
        let _ = Command::new("umount").args(["-l", path_str(&self.mount_point)]).status();
    }
}

fn path_str(path: &Path) -> &str {
    path.to_str().expect("ours")
}

fn run_checked(program: &str, args: &[&str]) {
    let ended = Command::new(program).args(args).output().unwrap_or_else(|e| panic!("{program}: {e}"));
    let stderr = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.success(), "{program} {args:?}: {stderr} (this test needs root and a loop device)");
}
