//! Generates Proxmox VE 9.2's responses to the four calls of an idle turn. Fields, types and spelling follow the
//! recordings of a real cluster, where the field order also differs from row to row. Usage and uptimes change with each
//! turn.

use std::fmt::{Display, Write as _};

/// The number and size of a generated cluster. All its data is derived from them.
#[derive(Clone, Copy)]
pub struct GeneratedCluster {
    pub number: u32,
    pub nodes: u32,
    pub guests: u32,
}

/// Steps for shuffling an object's fields, because Perl writes them in a random order.
const STRIDES: [usize; 5] = [1, 5, 7, 11, 13];

/// A JSON object under construction. Its buffers are reused for the next object.
#[derive(Default)]
struct JsonRowWriter {
    members: Vec<String>,
    used: usize,
}

impl JsonRowWriter {
    fn put_raw(&mut self, name: &str, value: impl Display) {
        if self.used == self.members.len() {
            self.members.push(String::new());
        }
        let member = &mut self.members[self.used];
        member.clear();
        write!(member, "\"{name}\":{value}").expect("a String takes everything");
        self.used += 1;
    }

    fn put_string(&mut self, name: &str, value: impl Display) {
        self.put_raw(name, format_args!("\"{value}\""));
    }

    fn finish_row(&mut self, out: &mut String, mix: u64) {
        let n = self.used;
        let stride = STRIDES[(mix % 5) as usize];
        let stride = if n.is_multiple_of(stride) { 1 } else { stride };
        out.push(if out.ends_with('[') { '{' } else { ',' });
        if out.ends_with(',') {
            out.push('{');
        }
        for i in 0..n {
            if i > 0 {
                out.push(',');
            }
            out.push_str(&self.members[(i * stride + mix as usize) % n]);
        }
        out.push('}');
        self.used = 0;
    }
}

/// One step of SplitMix64, which gives the same numbers on every platform and needs no crate.
fn split_mix(seed: u64) -> u64 {
    let mut z = seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

const GIB: u64 = 1 << 30;

impl GeneratedCluster {
    pub fn node_name(&self, at: u32) -> String {
        format!("c{:03}-pve{:03}", self.number, at + 1)
    }

    fn hash_of(&self, kind: u64, at: u32) -> u64 {
        split_mix(u64::from(self.number) << 40 | kind << 32 | u64::from(at))
    }

    fn guest_id(at: u32) -> u32 {
        100 + at
    }

    fn is_ha_managed(&self, at: u32) -> bool {
        self.hash_of(1, at) % 10 < 3
    }

    /// Returns the response of member `local` to `GET /cluster/status`.
    pub fn status_body(&self, local: &str) -> String {
        let mut out = String::from("{\"data\":[");
        let mut row = JsonRowWriter::default();
        row.put_string("type", "cluster");
        row.put_string("id", "cluster");
        row.put_string("name", format_args!("c{:03}", self.number));
        row.put_raw("quorate", 1);
        row.put_raw("version", self.nodes);
        row.put_raw("nodes", self.nodes);
        row.finish_row(&mut out, self.hash_of(2, 0));
        for at in 0..self.nodes {
            let name = self.node_name(at);
            row.put_string("type", "node");
            row.put_string("id", format_args!("node/{name}"));
            row.put_raw("online", 1);
            row.put_raw("nodeid", at + 1);
            row.put_raw("local", u8::from(name == local));
            row.put_string("level", "");
            row.put_string("ip", format_args!("10.{}.{}.{}", self.number, at / 250, at % 250 + 1));
            row.put_string("name", name);
            row.finish_row(&mut out, self.hash_of(2, at));
        }
        out + "]}"
    }

    /// Returns the response to `GET /cluster/resources`.
    pub fn resources_body(&self, turn: u64) -> String {
        let rows = self.guests as usize * 460 + self.nodes as usize * 1600;
        let mut out = String::with_capacity(rows);
        out.push_str("{\"data\":[");
        let mut row = JsonRowWriter::default();
        for at in 0..self.guests {
            self.put_guest_fields(&mut row, at, turn);
            row.finish_row(&mut out, self.hash_of(3, at) ^ (turn >> 3));
        }
        for at in 0..self.nodes {
            self.write_node_rows(&mut row, at, turn, &mut out);
        }
        out.push_str("]}");
        out
    }

    fn put_guest_fields(&self, row: &mut JsonRowWriter, at: u32, turn: u64) {
        let fixed = self.hash_of(4, at);
        let moving = split_mix(fixed ^ turn);
        let container = fixed.is_multiple_of(10);
        let runs = !(fixed >> 8).is_multiple_of(12);
        let kind = if container { "lxc" } else { "qemu" };
        let vmid = Self::guest_id(at);
        let memory = (1 + fixed % 8) * GIB;
        let used = if runs { memory / 2 + moving % (memory / 4) } else { 0 };
        let since = if runs { fixed % 9_000_000 + turn * 60 } else { 0 };
        let traffic = |salt: u64| if runs { (fixed ^ salt) % 900_000_000_000 + turn * 7_000_000 } else { 0 };
        row.put_raw("cpu", if runs { (moving % 1_000_000_007) as f64 / 9.123_456_789e9 } else { 0.0 });
        row.put_string(
            "name",
            format_args!("{}-{}-{}", ROLES[(fixed % 8) as usize], OWNERS[(fixed / 8 % 6) as usize], at),
        );
        row.put_raw("diskread", traffic(1));
        row.put_raw("template", 0);
        row.put_raw("disk", 0);
        row.put_raw("maxdisk", (20 + fixed % 200) * GIB);
        row.put_string("type", kind);
        row.put_raw("vmid", vmid);
        row.put_raw("maxcpu", 1 + fixed % 8);
        row.put_raw("netout", traffic(2));
        row.put_raw("uptime", since);
        row.put_raw("memhost", used + used / 32);
        row.put_raw("diskwrite", traffic(3));
        row.put_string("node", self.node_name(at % self.nodes));
        row.put_string("id", format_args!("{kind}/{vmid}"));
        row.put_raw("netin", traffic(4));
        row.put_string("status", if runs { "running" } else { "stopped" });
        row.put_raw("maxmem", memory);
        row.put_raw("mem", used);
        if fixed % 10 < 7 {
            row.put_string(
                "tags",
                ["prod;web", "db;prod;backup-daily", "dev", "customer-4711;prod;linux"][(fixed % 4) as usize],
            );
        }
        if fixed % 10 < 4 {
            row.put_string("pool", ["customers", "internal"][(fixed % 2) as usize]);
        }
        if self.is_ha_managed(at) {
            row.put_string("hastate", if runs { "started" } else { "stopped" });
        }
        if fixed % 400 == 7 {
            row.put_string("lock", "backup");
        }
    }

    fn write_node_rows(&self, row: &mut JsonRowWriter, at: u32, turn: u64, out: &mut String) {
        let name = self.node_name(at);
        let moving = split_mix(self.hash_of(5, at) ^ turn);
        let order = |n: u64| split_mix(moving ^ n);
        row.put_string("type", "node");
        row.put_string("id", format_args!("node/{name}"));
        row.put_string("node", &name);
        row.put_string("status", "online");
        row.put_string("hastate", "online");
        row.put_string("level", "c");
        row.put_raw("maxcpu", 64);
        row.put_raw("cpu", (moving % 1_000_000_007) as f64 / 2.123_456_789e9);
        row.put_raw("maxmem", 512 * GIB);
        row.put_raw("mem", 256 * GIB + moving % (64 * GIB));
        row.put_raw("maxdisk", 94 * GIB);
        row.put_raw("disk", 20 * GIB + moving % GIB);
        row.put_raw("uptime", 4_000_000 + turn * 60);
        row.put_raw("cgroup-mode", 2);
        row.finish_row(out, order(0));
        let storages = [
            ("local", "dir", 0, "iso,rootdir,vztmpl,backup,snippets,images"),
            ("local-lvm", "lvmthin", 0, "images,rootdir"),
            ("ceph-vm", "rbd", 1, "images,rootdir"),
            ("backup", "pbs", 1, "backup"),
        ];
        for (n, (storage, plugin, shared, content)) in (1u64..).zip(storages) {
            row.put_string("type", "storage");
            row.put_string("id", format_args!("storage/{name}/{storage}"));
            row.put_string("node", &name);
            row.put_string("storage", storage);
            row.put_string("status", "available");
            row.put_string("plugintype", plugin);
            row.put_string("content", content);
            row.put_raw("shared", shared);
            row.put_raw("maxdisk", 940 * GIB);
            row.put_raw("disk", 200 * GIB + order(n) % (9 * GIB));
            row.finish_row(out, order(n));
        }
        row.put_string("type", "network");
        row.put_string("id", format_args!("network/{name}/zone/localnetwork"));
        row.put_string("node", &name);
        row.put_string("network", "localnetwork");
        row.put_string("network-type", "zone");
        row.put_string("status", "ok");
        row.finish_row(out, order(9));
    }

    /// Returns the response to `GET /cluster/ha/status/manager_status`. HA manages three guests in ten.
    pub fn ha_status_body(&self, now: i64) -> String {
        let managed = || (0..self.guests).filter(|at| self.is_ha_managed(*at));
        let comma = |out: &mut String| {
            if !out.ends_with('{') {
                out.push(',');
            }
        };
        let mut out = String::from("{\"data\":{\"lrm_status\":{");
        for node in 0..self.nodes {
            comma(&mut out);
            write!(out, "\"{}\":{{\"state\":\"active\",\"results\":{{", self.node_name(node)).expect("a String");
            for at in managed().filter(|at| at % self.nodes == node) {
                comma(&mut out);
                let uid = self.hash_of(6, at);
                let vmid = Self::guest_id(at);
                write!(out, "\"{uid:022}\":{{\"sid\":\"vm:{vmid}\",\"exit_code\":0,\"state\":\"started\"}}")
                    .expect("a String");
            }
            write!(out, "}},\"mode\":\"active\",\"timestamp\":{}}}", now - 3).expect("a String");
        }
        out.push_str("},\"manager_status\":{\"node_status\":{");
        for node in 0..self.nodes {
            comma(&mut out);
            write!(out, "\"{}\":\"online\"", self.node_name(node)).expect("a String");
        }
        write!(out, "}},\"timestamp\":{},\"master_node\":\"{}\",\"service_status\":{{", now - 2, self.node_name(1))
            .expect("a String");
        for at in managed() {
            comma(&mut out);
            let uid = self.hash_of(6, at);
            let vmid = Self::guest_id(at);
            let node = self.node_name(at % self.nodes);
            write!(
                out,
                "\"vm:{vmid}\":{{\"running\":1,\"uid\":\"{uid:022}\",\"node\":\"{node}\",\"state\":\"started\"}}"
            )
            .expect("a String");
        }
        let local = self.node_name(0);
        write!(out, "}}}},\"quorum\":{{\"node\":\"{local}\",\"quorate\":\"1\"}}}}}}").expect("a String");
        out
    }

    /// Returns the response to `GET /access/permissions` for the token that the documentation recommends.
    pub fn permissions_body() -> String {
        const PATHS: [&str; 9] =
            ["/", "/sdn", "/pool", "/access/groups", "/access", "/vms", "/nodes", "/storage", "/mapping"];
        const PRIVILEGES: [&str; 9] = [
            "Sys.Audit",
            "VM.Audit",
            "Datastore.Audit",
            "Pool.Audit",
            "Mapping.Audit",
            "VM.GuestAgent.Audit",
            "VM.Migrate",
            "VM.PowerMgmt",
            "SDN.Audit",
        ];
        let held: Vec<String> = PRIVILEGES.iter().map(|privilege| format!("\"{privilege}\":1")).collect();
        let paths: Vec<String> = PATHS.iter().map(|path| format!("\"{path}\":{{{}}}", held.join(","))).collect();
        format!("{{\"data\":{{{}}}}}", paths.join(","))
    }
}

const ROLES: [&str; 8] = ["web", "db", "mail", "cache", "app-frontend", "worker", "monitoring", "gitlab-runner"];
const OWNERS: [&str; 6] = ["acme", "prod", "customer4711", "blue", "northwind-traders", "lab"];
