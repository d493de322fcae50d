//! The order of package versions, against the real `dpkg --compare-versions`.

use std::cmp::Ordering::{self, Equal, Greater, Less};
use std::process::Command;

use pitlane::model::debian_version::compare_debian_versions;
use pitlane::sim::world::SeededRng;

/// Reads triples of arguments, and prints those that dpkg denies or complains about.
const ASK_DPKG: &str =
    r#"while [ $# -gt 0 ]; do dpkg --compare-versions "$1" "$2" "$3" 2>&1 || echo "not $1 $2 $3"; shift 3; done"#;

fn assert_dpkg_agrees<'a>(claims: impl Iterator<Item = (&'a str, Ordering, &'a str)>) {
    let operator = |order| match order {
        Less => "lt",
        Equal => "eq",
        Greater => "gt",
    };
    let arguments = claims.flat_map(|(left, order, right)| [left, operator(order), right]);
    let output = Command::new("sh").args(["-c", ASK_DPKG, "sh"]).args(arguments).output().expect("sh runs");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "");
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn real_versions_are_ordered_as_dpkg_orders_them() {
    let table = [
        ("6.8.12-9-pve", Less, "6.14.8-2-pve"),
        ("6.8.12-10-pve", Greater, "6.8.12-9-pve"),
        ("6.14.5-1~bpo12+1", Less, "6.14.5-1"),
        ("10.0.0~rc3-1", Less, "10.0.0-1"),
        ("1:1.0", Greater, "9.9"),
        ("0:9.2.6", Equal, "9.2.6-0"),
        ("19.2.3-pve1", Less, "19.2.3-pve10"),
        ("3.5.1-1", Less, "3.5.1-1+deb13u1"),
        ("3.20250512.1~deb12u1", Less, "3.20250512.1"),
        ("2025b-4", Greater, "2025a-10"),
        ("1.0a", Less, "1.0+"),
        ("1.0~~", Less, "1.0~"),
        ("1.002", Equal, "1.2"),
        ("1.0", Greater, "1"),
        ("1-2-3", Greater, "1-10"),
        ("1.99999999999999999999998", Less, "1.99999999999999999999999"),
    ];
    for (left, order, right) in table {
        assert_eq!(compare_debian_versions(left, right), order, "{left} and {right}");
    }
    assert_dpkg_agrees(table.into_iter());
}

/// Few different pieces make many versions that share their beginning, or are equal in another spelling.
fn generate_version(rng: &mut SeededRng) -> String {
    let mut pick = |pieces: &[&'static str]| pieces[rng.next_below(pieces.len() as u64) as usize];
    let pieces = ["", "", "", "0", "1", "9", "10", ".", ".", "~", "+", "a", "Z"];
    let mut version = [pick(&["", "", "", "0:", "2:", "10:"]), pick(&["1", "1", "01", "2"])].concat();
    version.extend([(); 3].map(|()| pick(&pieces)));
    version.extend([(); 2].map(|()| pick(&["", "", "", "-0", "-1", "-1~a", "-1+b1", "-pve2", "-~"])));
    version
}

/// dpkg is asked only about neighbours in the sorted list. Its order is transitive, so that settles every pair.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn generated_versions_are_ordered_as_dpkg_orders_them() {
    let mut rng = SeededRng::new(1);
    let mut versions: Vec<String> = (0..300).map(|_| generate_version(&mut rng)).collect();
    versions.sort_by(|left, right| compare_debian_versions(left, right));
    let neighbours: Vec<_> =
        versions.windows(2).map(|pair| (&*pair[0], compare_debian_versions(&pair[0], &pair[1]), &*pair[1])).collect();
    assert_dpkg_agrees(neighbours.iter().copied());

    let mut ranks = vec![0];
    for (index, (_, order, _)) in neighbours.iter().enumerate() {
        ranks.push(ranks[index] + usize::from(order.is_lt()));
    }
    for (left, left_rank) in versions.iter().zip(&ranks) {
        for (right, right_rank) in versions.iter().zip(&ranks) {
            assert_eq!(compare_debian_versions(left, right), left_rank.cmp(right_rank), "{left} and {right}");
        }
    }
}
